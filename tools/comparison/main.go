// Writes to a RabbitMQ quorum queue and prints how long the confirms took, as one line of JSON.
//
//	rabbitmq-load -addresses A,B,C -rate 1000
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

func main() {
	addresses := flag.String("addresses", "127.0.0.1:5672", "the nodes; publishers are spread over them")
	publishers := flag.Int("publishers", 200, "connections")
	window := flag.Int("window", 1, "unconfirmed messages per connection, 1 to 64")
	rate := flag.Float64("rate", 0, "messages per second in all; 0: as many as are confirmed")
	seconds := flag.Float64("seconds", 20, "measured time")
	warmup := flag.Float64("warmup", 5, "seconds before, not measured")
	flag.Parse()
	if *window < 1 || *window > 64 {
		fail(fmt.Errorf("-window must be between 1 and 64"))
	}

	nodes := strings.Split(*addresses, ",")
	all := make([]*publisher, *publishers)
	for i := range all {
		var err error
		if all[i], err = connect(nodes[i%len(nodes)]); err != nil {
			fail(err)
		}
	}
	start := time.Now().Add(time.Duration(*warmup * 1e9))
	end := start.Add(time.Duration(*seconds * 1e9))
	latencies := make([][]time.Duration, *publishers)
	var confirmed atomic.Int64
	var group sync.WaitGroup
	for i := range all {
		group.Add(1)
		go func(i int) {
			defer group.Done()
			slots, sent := make(chan struct{}, *window), make(chan time.Time, *window)
			go publishUntil(end, all[i], i, *publishers, *rate, slots, sent)
			readConfirms(all[i], sent, func(due time.Time) {
				now := time.Now()
				if !due.Before(start) {
					latencies[i] = append(latencies[i], now.Sub(due))
				}
				if !now.Before(start) && now.Before(end) {
					confirmed.Add(1)
				}
				<-slots
			})
		}(i)
	}
	group.Wait()

	var sorted []time.Duration
	for _, each := range latencies {
		sorted = append(sorted, each...)
	}
	if len(sorted) == 0 {
		fail(fmt.Errorf("nothing was confirmed"))
	}
	sort.Slice(sorted, func(i, j int) bool { return sorted[i] < sorted[j] })
	quantile := func(part float64) float64 { return sorted[int(part*float64(len(sorted)-1))].Seconds() * 1e3 }
	json.NewEncoder(os.Stdout).Encode(map[string]float64{
		"per_second": float64(confirmed.Load()) / *seconds, "p50_ms": quantile(0.5), "p99_ms": quantile(0.99),
	})
}

// publishUntil takes a slot for each message, and passes on the time at which it was due. With a rate, that time follows
// a fixed schedule, so a stall counts for all messages that had to wait for it.
func publishUntil(end time.Time, p *publisher, number, count int, rate float64, slots chan<- struct{}, sent chan<- time.Time) {
	defer close(sent)
	text := []byte(strings.Repeat("x", 100))
	var gap time.Duration
	if rate > 0 {
		gap = time.Duration(float64(count) / rate * 1e9)
	}
	due := time.Now().Add(gap * time.Duration(number) / time.Duration(count))
	for {
		slots <- struct{}{}
		if gap > 0 {
			time.Sleep(time.Until(due))
		} else {
			due = time.Now()
		}
		if !due.Before(end) {
			return
		}
		if err := p.publish(text); err != nil {
			fail(err)
		}
		sent <- due
		due = due.Add(gap)
	}
}

// readConfirms calls confirmed once for each sent message. Confirms can cover several messages, and come in any order.
func readConfirms(p *publisher, sent <-chan time.Time, confirmed func(due time.Time)) {
	pending := map[uint64]time.Time{}
	var last uint64
	for due := range sent {
		last++
		pending[last] = due
		for len(pending) > 0 {
			tag, multiple, err := p.confirm()
			if err != nil {
				fail(err)
			}
			for last < tag {
				last++
				pending[last] = <-sent
			}
			for each, due := range pending {
				if each == tag || multiple && each < tag {
					delete(pending, each)
					confirmed(due)
				}
			}
		}
	}
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "rabbitmq-load:", err)
	os.Exit(1)
}
