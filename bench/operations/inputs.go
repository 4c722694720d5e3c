package main

import (
	"fmt"
	"math/rand/v2"
)

// drawn returns the same numbers for the same seed and subject, whichever groups run.
func drawn(subject int) *rand.Rand { return rand.New(rand.NewPCG(*seed, uint64(subject))) }

// sizes returns a size within a fifth of the usual one, and ten times that.
func sizes(usual int) []int {
	size := usual + drawn(usual).IntN(2*(usual/5)+1) - usual/5
	return []int{size, 10 * size}
}

// key returns keys of different lengths that sort by their number.
func key(prefix string, i int) []byte {
	r := drawn(i)
	return fmt.Appendf(nil, "%s%07d-%x", prefix, i, r.Uint64()>>r.IntN(64))
}

// text is JSON of that length. As in the documents of one application, about 80 bytes at the start are always the same.
func text(number, length int) []byte {
	value := fmt.Appendf(nil, `{"apiVersion":"example.test/v1","kind":"Record","metadata":{"namespace":"%x",`, *seed)
	for r := drawn(number); len(value) < length; {
		value = fmt.Appendf(value, `"item%d":{"id":"%08x","state":"running","port":%d},`, r.IntN(64), r.Uint32(), r.IntN(9000))
	}
	return value[:length]
}

func noise(number, length int) []byte {
	r := drawn(number)
	return list(length, func(int) byte { return byte(r.Uint32()) })
}
