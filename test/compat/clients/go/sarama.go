package main

import (
	"log"

	"github.com/IBM/sarama"
)

func saramaConfig() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.Net.MaxOpenRequests = 1
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	// The default of three retries lasts only 300 ms.
	config.Producer.Retry.Max = 100
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	return config
}

func saramaSend(producer sarama.SyncProducer, topic string, records []record) {
	var batch []*sarama.ProducerMessage
	for _, r := range records {
		batch = append(batch, &sarama.ProducerMessage{Topic: topic, Key: sarama.ByteEncoder(r.key), Value: sarama.ByteEncoder(r.value)})
	}
	check(producer.SendMessages(batch))
}

func saramaProduce(brokers []string, topic string) {
	producer, err := sarama.NewSyncProducer(brokers, saramaConfig())
	check(err)
	forEachBatch(func(_ string, records []record) { saramaSend(producer, topic, records) })
	check(producer.Close())
}

func saramaTransact(brokers []string, topic string) {
	config := saramaConfig()
	config.Producer.Idempotent = true
	config.Producer.Transaction.ID = topic
	producer, err := sarama.NewSyncProducer(brokers, config)
	check(err)
	forEachBatch(func(verb string, records []record) {
		check(producer.BeginTxn())
		saramaSend(producer, topic, records)
		if verb == "commit" {
			check(producer.CommitTxn())
		} else {
			check(producer.AbortTxn())
		}
	})
	check(producer.Close())
}

type saramaHandler struct{}

func (saramaHandler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (saramaHandler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		session.MarkMessage(message, "")
		printRecord(int(message.Partition), message.Offset, message.Key, message.Value)
	}
	return nil
}

func saramaConsume(brokers []string, topic string) {
	group, err := sarama.NewConsumerGroup(brokers, topic, saramaConfig())
	check(err)
	// Consume returns after each rebalance, and when it loses the coordinator.
	for ctx := untilEndOfInput(); ctx.Err() == nil; {
		if err := group.Consume(ctx, []string{topic}, saramaHandler{}); err != nil {
			log.Print(err)
		}
	}
	check(group.Close())
}
