package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/bench/quiet"
)

// result is the combined result of all loads on one program.
type result struct {
	times    []time.Duration // times has the latencies of responses that other virtual machines did not delay.
	took     time.Duration   // took is the period in which those responses arrived.
	used     time.Duration   // used is the CPU time of the program.
	asked    int
	errors   int
	received int // received is the size of all bodies in bytes.
}

// add adds the result of another load.
func (r *result) add(other result) {
	r.times = append(r.times, other.times...)
	r.took += other.took
	r.used += other.used
	r.asked += other.asked
	r.errors += other.errors
	r.received += other.received
}

func (r *result) perSecond() float64 { return float64(len(r.times)) / r.took.Seconds() }

// cost returns the CPU time for each request, which depends less on other programs than the rate does.
func (r *result) cost() time.Duration {
	return (r.used / time.Duration(r.asked)).Round(time.Microsecond)
}

// bytes returns the average size of a body.
func (r *result) bytes() int { return r.received / r.asked }

// at returns a quantile of the response times. It sorts the times.
func (r *result) at(q float64) time.Duration {
	slices.Sort(r.times)
	return r.times[min(len(r.times)-1, int(q*float64(len(r.times))))]
}

// What programs and browsers take.
const (
	acceptJSON = "Accept: application/json"
	acceptPage = "Accept: text/html\r\nAccept-Encoding: gzip"
)

// load sends GET requests over a number of keep-alive connections for a time. Each connection sends the next request
// when the last response is complete, after a random pause. It uses its own HTTP/1.1 client, so that it takes little
// CPU time from the server on the same machine. accept has the header lines for content negotiation.
func load(ctx context.Context, addr string, paths []string, accept string, connections int, pause, d time.Duration) (result, error) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()

	requests := make([][]byte, len(paths))
	for i, p := range paths {
		requests[i] = []byte("GET " + p + " HTTP/1.1\r\nHost: localhost\r\n" + accept + "\r\n\r\n")
	}

	var (
		mu     sync.Mutex
		out    result
		calls  []quiet.Call
		wg     sync.WaitGroup
		failed error
	)

	watch := quiet.Begin()

	for c := range connections {
		wg.Go(func() {
			answers, bad, size, err := one(ctx, addr, requests, c*len(requests)/connections, pause)

			mu.Lock()
			defer mu.Unlock()

			calls = append(calls, answers...)

			out.add(result{errors: bad, received: size})

			if err != nil && failed == nil {
				failed = err
			}
		})
	}

	wg.Wait()

	out.times, out.took = watch.End(calls)
	out.asked = len(calls)

	if out.took == 0 { // There was no quiet time.
		out.took = d
	}

	if failed != nil || len(out.times) == 0 {
		return out, fmt.Errorf("load on %s: %d answers: %w", paths[0], len(out.times), failed)
	}

	return out, nil
}

// one runs the loop of one connection.
func one(ctx context.Context, addr string, requests [][]byte, next int, pause time.Duration) (answers []quiet.Call, bad, size int, err error) {
	conn, err := net.DialTimeout("tcp", addr, 5*time.Second)
	if err != nil {
		return nil, 0, 0, err
	}
	defer conn.Close()

	if deadline, ok := ctx.Deadline(); ok {
		if err := conn.SetDeadline(deadline.Add(5 * time.Second)); err != nil {
			return nil, 0, 0, err
		}
	}

	r := bufio.NewReaderSize(conn, 64<<10)

	for ctx.Err() == nil {
		if pause > 0 {
			time.Sleep(rand.N(2 * pause))
		}

		began := time.Now()

		if _, err := conn.Write(requests[next%len(requests)]); err != nil {
			return answers, bad, size, err
		}

		next++

		ok, n, err := answer(r)
		if err != nil {
			return answers, bad, size, err
		}

		answers = append(answers, quiet.Call{Began: began, Ended: time.Now()})
		size += n

		if !ok {
			bad++
		}
	}

	return answers, bad, size, nil
}

// answer reads one response, and returns whether its status is 200 and the size of its body.
func answer(r *bufio.Reader) (ok bool, size int, err error) {
	line, err := r.ReadSlice('\n')
	if err != nil {
		return false, 0, err
	}

	ok = strings.HasPrefix(string(line), "HTTP/1.1 200")
	length := -1
	chunked := false

	for {
		line, err := r.ReadSlice('\n')
		if err != nil {
			return false, 0, err
		}

		if len(line) <= 2 {
			break
		}

		name, value, _ := strings.Cut(string(line), ":")
		switch {
		case strings.EqualFold(name, "Content-Length"):
			if length, err = strconv.Atoi(strings.TrimSpace(value)); err != nil {
				return false, 0, err
			}
		case strings.EqualFold(name, "Transfer-Encoding"):
			chunked = strings.Contains(value, "chunked")
		}
	}

	if chunked {
		size, err = skipChunks(r)
		return ok, size, err
	}

	if length < 0 {
		return false, 0, errors.New("an answer without a length")
	}

	_, err = r.Discard(length)

	return ok, length, err
}

func skipChunks(r *bufio.Reader) (size int, err error) {
	for {
		line, err := r.ReadSlice('\n')
		if err != nil {
			return size, err
		}

		n, err := strconv.ParseInt(strings.TrimSpace(string(line)), 16, 32)
		if err != nil {
			return size, err
		}

		if _, err := io.CopyN(io.Discard, r, n+2); err != nil {
			return size, err
		}

		if n == 0 {
			return size, nil
		}

		size += int(n)
	}
}
