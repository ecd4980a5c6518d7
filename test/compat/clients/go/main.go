// The client programs for the Go clients. The first argument names the client. See ../program.ts.
package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
)

type role func(brokers []string, topic string)

type record struct{ key, value []byte }

var clients = map[string]map[string]role{
	"franz-go": {"produce": franzProduce, "probe": franzProbe, "transact": franzTransact, "consume": franzConsume},
	"sarama":   {"produce": saramaProduce, "transact": saramaTransact, "consume": saramaConsume},
	"kafka-go": {"produce": kafkaGoProduce, "consume": kafkaGoConsume},
}

func main() {
	clients[os.Args[1]][os.Args[2]](strings.Split(os.Args[3], ","), os.Args[4])
}

// forEachBatch calls handle with the verb and the records of each input line, and then reports the line as done.
func forEachBatch(handle func(verb string, records []record)) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		var records []record
		for _, word := range words[1:] {
			key, value, _ := strings.Cut(word, ":")
			records = append(records, record{[]byte(key), []byte(value)})
		}
		handle(words[0], records)
		fmt.Println("done")
	}
}

func printRecord(partition int, offset int64, key, value []byte) {
	fmt.Printf("record %d %d %s:%s\n", partition, offset, key, value)
}

// untilEndOfInput returns a context that is cancelled when standard input is closed.
func untilEndOfInput() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer cancel()
		_, err := io.Copy(io.Discard, os.Stdin)
		check(err)
	}()
	return ctx
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
