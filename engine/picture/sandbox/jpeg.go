package sandbox

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"os/exec"
)

// JPEG decodes JPEG pictures one after another in one process, which it starts on first use. A picture could take
// the process over and see those that follow, so a JPEG must serve only one request of one session. It is not safe for
// concurrent use. The caller closes it.
type JPEG struct {
	cmd  *exec.Cmd // nil while there is no process
	in   io.Writer
	out  io.Reader
	said *bytes.Buffer
}

// Decode decodes a picture of the job's size and reduction into pix as 8-bit RGB. All calls must have the same ctx.
func (d *JPEG) Decode(ctx context.Context, job Job, data, pix []byte) error {
	if d.cmd == nil {
		if err := d.start(ctx); err != nil {
			return cmp.Or(ctx.Err(), err)
		}
	}
	_, err := io.Copy(d.in, encodeInput(job, [][][]byte{{data}})) // the decoder reads all of it before it writes
	if err == nil {
		if _, err = io.ReadFull(d.out, pix); err == nil {
			return nil
		}
	}
	// A pipe is closed only if the process has ended, or has been taken over. The kill cannot change an exit status.
	if err = d.end(); ctx.Err() != nil {
		return ctx.Err()
	}
	return cmp.Or(exitError(err, d.said.String()), error(&inputError{ErrDamaged, "the decoder's output is incomplete"}))
}

func (d *JPEG) start(ctx context.Context) (err error) {
	cmd, said := newDecoder(ctx, "jpeg")
	if d.in, err = cmd.StdinPipe(); err != nil {
		return err
	}
	if d.out, err = cmd.StdoutPipe(); err != nil {
		return err
	}
	if err := start(cmd); err != nil {
		return err
	}
	d.cmd, d.said = cmd, said
	return nil
}

// end ends the process, and returns how it has ended.
func (d *JPEG) end() error {
	cmd := d.cmd
	d.cmd = nil
	_ = cmd.Process.Kill() // fails only if it has ended already
	return cmd.Wait()
}

// Close ends the process, if there is one.
func (d *JPEG) Close() {
	if d.cmd != nil {
		_ = d.end() // it has delivered all that was asked of it
	}
}
