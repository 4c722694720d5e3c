package main

import (
	"slices"
	"sync"
	"time"
)

// samples holds latencies. It is safe for concurrent use.
type samples struct {
	mutex     sync.Mutex
	latencies []time.Duration
}

func (s *samples) add(latency time.Duration) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.latencies = append(s.latencies, latency)
}

func (s *samples) count() int {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return len(s.latencies)
}

// over counts the latencies above a limit.
func (s *samples) over(limit time.Duration) int {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	count := 0
	for _, latency := range s.latencies {
		if latency > limit {
			count++
		}
	}
	return count
}

// millis returns a quantile between 0 and 1, or 0 without samples.
func (s *samples) millis(quantile float64) float64 {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if len(s.latencies) == 0 {
		return 0
	}
	slices.Sort(s.latencies)
	return float64(s.latencies[int(quantile*float64(len(s.latencies)-1))].Microseconds()) / 1000
}
