package main

import (
	"context"
	"math"
)

// searchResult has rates in updates a second.
type searchResult struct {
	// Saturated is the rate of callers that do not pause.
	Saturated float64 `json:"saturated"`
	// Highest is the highest rate that was tried and had a p99 below 100 ms, or 0.
	Highest int `json:"highest"`
}

// search warms the members up at full speed, and then tries fixed rates.
func search(ctx context.Context, c *cluster, o options) (searchResult, error) {
	// Only the second half of the warm-up gives the rate: a JVM compiles in the first.
	warmUp := o
	warmUp.rate, warmUp.duration = 0, o.warmUp/2
	var saturated figures
	for range 2 {
		var err error
		if saturated, err = runLoad(ctx, c, warmUp, nil); err != nil {
			return searchResult{}, err
		}
	}
	highest, err := bisect(saturated.Rate/8, saturated.Rate*1.25, o.searchSteps, func(rate int) (bool, error) {
		o.rate = rate
		step, err := runLoad(ctx, c, o, nil)
		return sustained(step, float64(rate)*o.duration.Seconds()), err
	})
	return searchResult{saturated.Rate, highest}, err
}

// sustained reports whether 99 % of the updates that were due had their answer in time. Those that no caller was free
// to send before the end count as slow.
func sustained(step figures, due float64) bool {
	return float64(step.Updates-step.Slow) >= 0.99*math.Floor(due-1)
}

// bisect returns the highest rate that passed, or 0. It halves the interval on a logarithmic scale, so that the
// relative error is the same for all results. If all steps pass or all fail, up to three more go beyond the interval.
func bisect(low, high float64, steps int, passes func(rate int) (bool, error)) (int, error) {
	highest, anyFailed := 0, false
	for step := range steps + 3 {
		var next float64
		switch {
		case step < steps:
			next = math.Sqrt(low * high)
		case highest == 0:
			next = high / 2
		case !anyFailed:
			next = low * 1.25
		default:
			return highest, nil
		}
		rate := max(1, int(next))
		passed, err := passes(rate)
		if err != nil {
			return 0, err
		}
		if passed {
			low, highest = next, rate
		} else {
			high, anyFailed = next, true
		}
	}
	return highest, nil
}
