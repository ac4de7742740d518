// Command summaries rewrites the summary and plots of docs/reference/measurements.md from figures.txt, without measuring anything.
// `make generate` runs it in the root of the repository.
package main

import (
	"fmt"
	"os"

	"gatehouse/cmd/eval/summary"
)

func main() {
	if err := summary.Write("docs/reference"); err != nil {
		fmt.Fprintln(os.Stderr, "generate summaries:", err)
		os.Exit(1)
	}
}
