package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// An operation is the rows of one name, the smaller size first.
type operation []row

func (o operation) worst() float64 { return max(o[0].ratio(), o[len(o)-1].ratio()) }

func (o operation) column(cell func(row) string) string {
	return strings.Join(list(len(o), func(i int) string { return cell(o[i]) }), " / ")
}

// byName returns the operations, the worst first.
func byName(rows []row) (operations []operation) {
	for _, r := range rows {
		if at := slices.IndexFunc(operations, func(o operation) bool { return o[0].Name == r.Name }); at >= 0 {
			operations[at] = append(operations[at], r)
		} else {
			operations = append(operations, operation{r})
		}
	}
	slices.SortStableFunc(operations, func(a, b operation) int { return cmp.Compare(b.worst(), a.worst()) })
	return operations
}

func printTable(rows []row) {
	operations := byName(rows)
	above := func(ratio float64) int {
		return len(slices.DeleteFunc(slices.Clone(operations), func(o operation) bool { return o.worst() <= ratio }))
	}
	fmt.Printf("Seed %d. Of %d operations, Cairn takes at most 1.2 times etcd's CPU in %d, and over twice in %d.\n\n",
		*seed, len(operations), len(operations)-above(1.2), above(2))
	fmt.Println("| operation | size | etcd, CPU ms | Cairn, CPU ms | ratio | wall ms: etcd, Cairn | " +
		"peak MiB: etcd, Cairn | Cairn's first call, CPU ms |\n|---|---|---|---|---|---|---|---|")
	for _, o := range operations {
		small, large := o[0], o[len(o)-1]
		fmt.Printf("| %s | %s | %s | %s | %s | %s, %s | %.0f, %.0f | %s |\n", small.Name,
			o.column(func(r row) string { return r.Size }),
			o.column(func(r row) string { return ms(r.Cost[etcd].CPU) }),
			o.column(func(r row) string { return ms(r.Cost[cairn].CPU) }),
			o.column(func(r row) string { return fmt.Sprintf("%.2f", r.ratio()) }),
			ms(large.Cost[etcd].Wall), ms(large.Cost[cairn].Wall), large.Peak[etcd], large.Peak[cairn],
			ms(small.First[cairn].CPU))
	}
}

func ms(seconds float64) string {
	switch value := seconds * 1000; {
	case value >= 20:
		return fmt.Sprintf("%.0f", value)
	case value >= 2:
		return fmt.Sprintf("%.1f", value)
	default:
		return fmt.Sprintf("%.2f", value)
	}
}
