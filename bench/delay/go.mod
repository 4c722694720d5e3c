module dev.cairn/bench/delay

go 1.27.0

require golang.org/x/sys v0.50.0
