// Puts 200-byte values into a running etcd cluster, through its leader, and prints the figures as one JSON line.
// Arguments: SECONDS ENDPOINT…
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// etcd refuses puts when more than 5,000 committed entries wait to be applied.
const window, connections = 2000, 8

var value = strings.Repeat("x", 200)
var keys atomic.Int64

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return result
}

func connect(endpoint string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()}))
}

func leaderOf(endpoints []string) string {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		for _, endpoint := range endpoints {
			client := connect(endpoint)
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			status, err := client.Status(ctx, endpoint)
			cancel()
			client.Close()
			if err == nil && status.Leader == status.Header.MemberId {
				return endpoint
			}
		}
	}
	log.Fatal("no leader after a minute")
	return ""
}

func put(client *clientv3.Client) {
	must(client.Put(context.Background(), strconv.FormatInt(keys.Add(1), 10), value))
}

func pipelined(clients []*clientv3.Client, duration time.Duration) float64 {
	started, before := time.Now(), keys.Load()
	var lanes sync.WaitGroup
	for lane := range window {
		lanes.Go(func() {
			for time.Since(started) < duration {
				put(clients[lane%len(clients)])
			}
		})
	}
	lanes.Wait()
	return float64(keys.Load()-before) / time.Since(started).Seconds()
}

func oneByOne(client *clientv3.Client, duration time.Duration) (milliseconds []float64) {
	for started := time.Now(); time.Since(started) < duration; {
		sent := time.Now()
		put(client)
		milliseconds = append(milliseconds, time.Since(sent).Seconds()*1000)
	}
	return
}

func main() {
	duration := time.Duration(must(strconv.Atoi(os.Args[1]))) * time.Second
	leader := leaderOf(os.Args[2:])
	var clients []*clientv3.Client
	for range connections {
		clients = append(clients, connect(leader))
	}
	var figures map[string]any
	for range 2 {
		figures = map[string]any{"rate": pipelined(clients, duration), "latencies": oneByOne(clients[0], duration)}
	}
	os.Stdout.Write(append(must(json.Marshal(figures)), '\n'))
}
