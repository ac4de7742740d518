package diagnostics

import (
	"archive/zip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
)

// SupportFile is a file in a bundle.
type SupportFile struct {
	Name string
	What string // description for the table of contents
	Data []byte
}

// SupportBundle holds the collected files and lists those that were unavailable.
//
// A bundle must never contain personal data, keys or pictures. It has only monitoring data, and the names and
// sizes of the files in a data directory, and the bank can read it before sending it to the vendor.
type SupportBundle struct {
	Files   []SupportFile
	Missing []string
}

func (b *SupportBundle) add(name, what string, data []byte) {
	b.Files = append(b.Files, SupportFile{name, what, data})
}

func (b *SupportBundle) addMissing(name string, err error) {
	b.Missing = append(b.Missing, name+": "+err.Error())
}

// requestTimeout limits each request, because an unhealthy node may never respond.
const requestTimeout = 20 * time.Second

// AddNode adds the diagnostics of a running node.
func (b *SupportBundle) AddNode(ctx context.Context, c *client.Client) {
	folder := strings.NewReplacer(":", "_", "[", "", "]", "").Replace(c.Host()) + "/" // a valid file name on every system
	for _, part := range []struct {
		name, what string
		ask        func(context.Context) (any, error)
	}{
		{"status.json", "version, role, entries, waiting work, disk", func(ctx context.Context) (any, error) { return c.Status(ctx) }},
		{"cluster.json", "the nodes as this one sees them, and what needs to be done", func(ctx context.Context) (any, error) { return c.Cluster(ctx) }},
		{"seal.json", "whether the node is sealed, and its slots", func(ctx context.Context) (any, error) { return c.SealStatus(ctx) }},
		{"metrics.txt", "metrics: alarms, log, disk, memory, times", func(ctx context.Context) (any, error) { return c.Metrics(ctx) }},
		{"support.json", "", func(ctx context.Context) (any, error) { return c.Support(ctx) }},
	} {
		asking, cancel := context.WithTimeout(ctx, requestTimeout)
		v, err := part.ask(asking)
		cancel()
		if errors.Is(err, client.ErrUnreachable) { // the other requests would fail too
			b.addMissing(folder, err)
			return
		}
		if err != nil {
			b.addMissing(folder+part.name, err)
			continue
		}
		switch v := v.(type) {
		case []byte:
			b.add(folder+part.name, part.what, v)
		case *api.Support:
			b.add(folder+"log.txt", "the last lines of the node's log", []byte(strings.Join(v.Log, "\n")+"\n"))
			b.add(folder+"goroutines.txt", "what the program was doing", []byte(v.Goroutines))
			b.addJSON(folder+"settings.json", "how the node was started",
				map[string]any{"version": v.Version, "node": v.Node, "started_at": v.StartedAt, "settings": v.Settings})
		default:
			b.addJSON(folder+part.name, part.what, v)
		}
	}
}

func (b *SupportBundle) addJSON(name, what string, v any) {
	data, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		b.addMissing(name, err)
		return
	}
	b.add(name, what, append(data, '\n'))
}

// Write writes the bundle as a zip file, with the table of contents first.
func (b *SupportBundle) Write(w io.Writer, now time.Time) error {
	z := zip.NewWriter(w)
	for _, f := range append([]SupportFile{{Name: "contents.txt", Data: []byte(b.Contents())}}, b.Files...) {
		to, err := z.CreateHeader(&zip.FileHeader{Name: f.Name, Method: zip.Deflate, Modified: now.UTC()})
		if err != nil {
			return err
		}
		if _, err := to.Write(f.Data); err != nil {
			return err
		}
	}
	return z.Close()
}

// Contents returns the table of contents, one line per file.
func (b *SupportBundle) Contents() string {
	var w strings.Builder
	for _, f := range b.Files {
		fmt.Fprintf(&w, "  %-40s %8.1f kB  %s\n", f.Name, float64(len(f.Data))/1000, f.What)
	}
	for _, m := range b.Missing {
		fmt.Fprintf(&w, "  missing: %s\n", strings.Map(func(r rune) rune {
			if r < ' ' {
				return ' '
			}
			return r
		}, m))
	}
	return w.String()
}
