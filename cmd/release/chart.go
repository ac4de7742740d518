package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

const chartArchive = "gatehouse-chart.tgz"

// writeChart packages the Helm chart of the sources in root, and gives it the release's version.
func writeChart(root, version, archive string) error {
	const (
		metadata    = "gatehouse/Chart.yaml"
		placeholder = "0.0.0"
	)
	chart := tree{}
	if err := chart.copyDir("gatehouse", filepath.Join(root, "installer/chart")); err != nil {
		return err
	}
	text := string(chart[metadata].data)
	if !strings.Contains(text, placeholder) {
		return fmt.Errorf("installer/chart/Chart.yaml must have the version %s, which the release replaces", placeholder)
	}
	chart[metadata] = plainFile([]byte(strings.ReplaceAll(text, placeholder, version)))

	data, err := chart.compress(io.Discard)
	if err != nil {
		return err
	}
	return os.WriteFile(archive, data, 0o644)
}
