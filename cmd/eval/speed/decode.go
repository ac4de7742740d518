package speed

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

func decodeFigures() []figure.Figure {
	return []figure.Figure{figure.Info("decode_cpu_ms", "ms", 1), figure.Info("decode_djpeg_cpu_ms", "ms", 1)}
}

// decodeTool is libjpeg-turbo's own program.
const decodeTool = "djpeg"

// decode compares our decoding at full size with libjpeg-turbo's own tool on
// the same file. Ours is the same library behind a check of the file.
func (s *benchmark) decode(ctx context.Context) error {
	file := s.in.Evidence.Selfie
	ours, err := machine.MedianCost(func() error {
		_, err := picture.Decode(ctx, file, picture.DefaultLimits())
		return err
	})
	if err != nil {
		return err
	}
	s.Measure("decode_cpu_ms", ours)
	t := figure.Table{TerminalOnly: true, Title: "Decoding, 12 megapixels at full size", Head: []string{"decoder", "CPU ms"}}
	t.Add("ours", fmt.Sprintf("%.1f", ours))
	tool, err := exec.LookPath(decodeTool)
	if err != nil {
		s.Skip("no-" + decodeTool)
		t.Note = "To compare with libjpeg-turbo's own program, install Debian's libjpeg-turbo-progs."
		s.Table(t)
		return nil
	}
	var tiny bytes.Buffer
	if err := specimen.WriteJPEG(&tiny, picture.New(16, 16), specimen.PhoneQuality); err != nil {
		return err
	}
	start, err := s.toolCost(ctx, tool, "tiny.jpg", tiny.Bytes())
	if err != nil {
		return err
	}
	whole, err := s.toolCost(ctx, tool, "selfie.jpg", file)
	if err != nil {
		return err
	}
	s.Measure("decode_djpeg_cpu_ms", whole-start)
	t.Add(decodeTool, fmt.Sprintf("%.1f", whole-start))
	t.Note = fmt.Sprintf("Medians of %d. %s discards its output; its start-up time, %.1f ms, is subtracted.", machine.Repeats, decodeTool, start)
	s.Table(t)
	return nil
}

// toolCost returns the tool's median CPU time on a file.
func (s *benchmark) toolCost(ctx context.Context, tool, name string, data []byte) (float64, error) {
	name = filepath.Join(s.dir, name)
	if err := os.WriteFile(name, data, 0o600); err != nil {
		return 0, err
	}
	var all []float64
	for i := range machine.WarmUps + machine.Repeats {
		c := exec.CommandContext(ctx, tool, name)
		if err := c.Run(); err != nil {
			return 0, fmt.Errorf("%s: %w", tool, err)
		}
		if i >= machine.WarmUps {
			all = append(all, machine.Milliseconds(c.ProcessState.UserTime()+c.ProcessState.SystemTime()))
		}
	}
	return figure.Median(all), nil
}
