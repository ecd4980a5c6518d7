package main

import (
	"context"
	"log"
	"time"

	"github.com/segmentio/kafka-go"
)

func kafkaGoProduce(brokers []string, topic string) {
	writer := &kafka.Writer{
		Addr:         kafka.TCP(brokers...),
		Topic:        topic,
		Balancer:     &kafka.Hash{},
		RequiredAcks: kafka.RequireAll,
		BatchTimeout: 5 * time.Millisecond,
		// The writer learns of a new leader only from its periodic metadata refresh.
		MaxAttempts: 30,
	}
	forEachBatch(func(_ string, records []record) {
		var batch []kafka.Message
		for _, r := range records {
			batch = append(batch, kafka.Message{Key: r.key, Value: r.value})
		}
		check(writer.WriteMessages(context.Background(), batch...))
	})
	check(writer.Close())
}

func kafkaGoConsume(brokers []string, topic string) {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers:        brokers,
		GroupID:        topic,
		Topic:          topic,
		MaxWait:        500 * time.Millisecond,
		CommitInterval: 100 * time.Millisecond,
	})
	for ctx := untilEndOfInput(); ctx.Err() == nil; {
		if message, err := reader.ReadMessage(ctx); err == nil {
			printRecord(message.Partition, message.Offset, message.Key, message.Value)
		} else {
			log.Print(err)
		}
	}
	check(reader.Close())
}
