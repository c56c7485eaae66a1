package main

// An AMQP 0-9-1 client that publishes to a quorum queue and reads the confirms.

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"time"
)

const (
	queue   = "comparison"
	timeout = 30 * time.Second
)

// publisher is one connection. One goroutine may publish while another reads confirms.
type publisher struct {
	socket net.Conn
	reader *bufio.Reader
	frames []byte
	answer []byte
}

func short(b []byte, text string) []byte { return append(append(b, byte(len(text))), text...) }

func long(b []byte, text string) []byte {
	return append(number(b, 4, uint64(len(text))), text...)
}

// number appends the last bytes of value, the most significant first.
func number(b []byte, bytes int, value uint64) []byte {
	for i := bytes - 1; i >= 0; i-- {
		b = append(b, byte(value>>(8*i)))
	}
	return b
}

// frame appends a frame with the payload that fill appends.
func frame(b []byte, kind byte, channel uint16, fill func([]byte) []byte) []byte {
	b = number(append(b, kind), 2, uint64(channel))
	start := len(b)
	b = fill(append(b, 0, 0, 0, 0))
	binary.BigEndian.PutUint32(b[start:], uint32(len(b)-start-4))
	return append(b, 0xce)
}

// call sends a method and waits for the one that answers it; answerID 0 waits for none.
func (p *publisher) call(channel, class, id, answerClass, answerID uint16, arguments func([]byte) []byte) error {
	_, err := p.socket.Write(frame(nil, 1, channel, func(b []byte) []byte {
		return arguments(number(number(b, 2, uint64(class)), 2, uint64(id)))
	}))
	if err != nil || answerID == 0 {
		return err
	}
	return p.expect(answerClass, answerID)
}

func (p *publisher) expect(class, id uint16) error {
	for {
		header, err := p.reader.Peek(7)
		if err != nil {
			return err
		}
		kind, size := header[0], int(binary.BigEndian.Uint32(header[3:]))
		p.reader.Discard(7)
		if cap(p.answer) < size+1 {
			p.answer = make([]byte, size+1)
		}
		p.answer = p.answer[:size+1]
		if _, err := io.ReadFull(p.reader, p.answer); err != nil {
			return err
		}
		if kind != 1 {
			continue // a heartbeat
		}
		gotClass, gotID := binary.BigEndian.Uint16(p.answer), binary.BigEndian.Uint16(p.answer[2:])
		if gotClass != class || gotID != id {
			return fmt.Errorf("RabbitMQ answers with %d.%d instead of %d.%d: %.200q", gotClass, gotID, class, id, p.answer[4:size])
		}
		return nil
	}
}

func connect(address string) (*publisher, error) {
	socket, err := net.DialTimeout("tcp", address, timeout)
	if err != nil {
		return nil, err
	}
	p := &publisher{socket: socket, reader: bufio.NewReaderSize(socket, 4096)}
	socket.SetDeadline(time.Now().Add(timeout))
	if _, err := socket.Write([]byte("AMQP\x00\x00\x09\x01")); err != nil {
		return nil, err
	}
	if err := p.expect(10, 10); err != nil { // connection.start
		return nil, err
	}
	steps := []struct {
		channel, class, id, answerClass, answerID uint16
		arguments                                 func([]byte) []byte
	}{
		{0, 10, 11, 10, 30, func(b []byte) []byte { // connection.start-ok, tune
			b = append(b, 0, 0, 0, 0)
			return short(long(short(b, "PLAIN"), "\x00guest\x00guest"), "en_US")
		}},
		{0, 10, 31, 0, 0, func(b []byte) []byte { return append(b, 0, 16, 0, 2, 0, 0, 0, 0) }}, // tune-ok: no heartbeats
		{0, 10, 40, 10, 41, func(b []byte) []byte { return append(short(b, "/"), 0, 0) }},      // open
		{1, 20, 10, 20, 11, func(b []byte) []byte { return append(b, 0) }},                     // channel.open
		{1, 50, 10, 50, 11, func(b []byte) []byte { // queue.declare: durable, of type quorum
			b = append(short(append(b, 0, 0), queue), 2)
			start := len(b)
			b = long(append(short(append(b, 0, 0, 0, 0), "x-queue-type"), 'S'), "quorum")
			binary.BigEndian.PutUint32(b[start:], uint32(len(b)-start-4))
			return b
		}},
		{1, 85, 10, 85, 11, func(b []byte) []byte { return append(b, 0) }}, // confirm.select
	}
	for _, step := range steps {
		if err := p.call(step.channel, step.class, step.id, step.answerClass, step.answerID, step.arguments); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// publish sends a persistent message. RabbitMQ numbers the messages of a connection from 1.
func (p *publisher) publish(text []byte) error {
	b := frame(p.frames[:0], 1, 1, func(b []byte) []byte {
		return append(short(short(append(b, 0, 60, 0, 40, 0, 0), ""), queue), 0)
	})
	b = frame(b, 2, 1, func(b []byte) []byte {
		b = number(append(b, 0, 60, 0, 0), 8, uint64(len(text)))
		return append(b, 0x10, 0, 2) // persistent
	})
	p.frames = frame(b, 3, 1, func(b []byte) []byte { return append(b, text...) })
	p.socket.SetDeadline(time.Now().Add(timeout))
	_, err := p.socket.Write(p.frames)
	return err
}

// confirm waits until a majority of the nodes has another message on disk. It returns that message's number, and whether
// all earlier messages are confirmed with it.
func (p *publisher) confirm() (tag uint64, multiple bool, err error) {
	if err := p.expect(60, 80); err != nil {
		return 0, false, err
	}
	return binary.BigEndian.Uint64(p.answer[4:]), p.answer[12]&1 == 1, nil
}
