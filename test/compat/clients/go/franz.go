package main

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func franzClient(brokers []string, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(brokers...))...)
	check(err)
	return client
}

func franzSend(client *kgo.Client, topic string, records []record) {
	var batch []*kgo.Record
	for _, r := range records {
		batch = append(batch, &kgo.Record{Topic: topic, Key: r.key, Value: r.value})
	}
	check(client.ProduceSync(context.Background(), batch...).FirstErr())
}

func franzProduce(brokers []string, topic string) {
	client := franzClient(brokers)
	defer client.Close()
	forEachBatch(func(_ string, records []record) { franzSend(client, topic, records) })
}

func franzProbe(brokers []string, topic string) {
	// The delivery timeout applies only between two requests, so a request needs a timeout too.
	client := franzClient(brokers, kgo.DisableIdempotentWrite(), kgo.RecordDeliveryTimeout(2*time.Second),
		kgo.ProduceRequestTimeout(time.Second), kgo.RequestTimeoutOverhead(time.Second), kgo.MetadataMinAge(100*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }), kgo.RetryTimeout(time.Second))
	defer client.Close()
	forEachBatch(func(_ string, records []record) {
		sent := &kgo.Record{Topic: topic, Key: records[0].key, Value: records[0].value}
		if err := client.ProduceSync(context.Background(), sent).FirstErr(); err != nil {
			fmt.Println("failed", err)
		}
	})
}

func franzTransact(brokers []string, topic string) {
	client := franzClient(brokers, kgo.TransactionalID(topic))
	defer client.Close()
	forEachBatch(func(verb string, records []record) {
		check(client.BeginTransaction())
		franzSend(client, topic, records)
		check(client.EndTransaction(context.Background(), kgo.TransactionEndTry(verb == "commit")))
	})
}

func franzConsume(brokers []string, topic string) {
	client := franzClient(brokers, kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer client.Close()
	for ctx := untilEndOfInput(); ctx.Err() == nil; {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { printRecord(int(r.Partition), r.Offset, r.Key, r.Value) })
	}
	check(client.CommitUncommittedOffsets(context.Background()))
}
