package diagnostics

import (
	"context"
	"flag"
	"sync"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/cgroup"
	"gatehouse/engine/gallery"
	"gatehouse/engine/gallery/vectors"
	"gatehouse/engine/specimen"
)

func BenchCommands() []cli.Command {
	return []cli.Command{benchVerifyCommand(), benchGalleryCommand(), benchVectorsCommand()}
}

func benchVectorsCommand() cli.Command {
	var v vectorsOptions
	return cli.Command{
		Name: "bench vectors", Args: "--count N --out FILE", Summary: "generate synthetic face vectors for benchmarks",
		Manual: `
Writes an .fvecs file of synthetic face templates: unit vectors whose similarities are
distributed like those of real faces (different people: mean 0, standard deviation 0.12;
two pictures of one person: about 0.7). Each row is one person, numbered consecutively
from --first. --picture selects which of the person's pictures the row represents. The
same flags always write the same file.

Use the same --seed and --dimension for the base file and the query file. To query
people who are in the base, use the same person numbers with a different --picture. To
query people who are not in the base, set --first beyond the base's last person.

Example, 100,000 people, and another picture of the first 1,000:
  gatehouse bench vectors --count 100000 --picture 0 --out base.fvecs
  gatehouse bench vectors --count 1000 --picture 1 --out query.fvecs
  gatehouse bench gallery --base base.fvecs --query query.fvecs`,
		Flags: func(fs *flag.FlagSet) {
			const dimension = 704 // as in gatehouse-default-1; the same flags must always write the same file
			fs.IntVar(&v.Dimension, "dimension", dimension, "number of dimensions `D` of a vector")
			fs.IntVar(&v.Count, "count", 0, "write `N` vectors")
			fs.Uint64Var(&v.Seed, "seed", 1, "seed `S`, which determines the people")
			fs.Uint64Var(&v.Picture, "picture", 0, "number `J` of each person's picture")
			fs.Uint64Var(&v.First, "first", 0, "start with person `P`")
			fs.StringVar(&v.File, "out", "", "write the vectors to this `FILE`")
		},
		OwnArgs: true, Run: v.run,
	}
}

// vectorsOptions holds the flags of 'bench vectors', and is also its JSON output.
type vectorsOptions struct {
	File      string `json:"file"`
	Count     int    `json:"count"`
	Dimension int    `json:"dimension"`
	Seed      uint64 `json:"seed"`
	Picture   uint64 `json:"picture"`
	First     uint64 `json:"first"`
}

func (v *vectorsOptions) run(ctx context.Context, c *cli.Call, args []string) (err error) {
	switch {
	case v.File == "" || v.Count == 0 || len(args) > 0:
		return cli.Usagef("requires --count N and --out FILE")
	case v.Count < 1 || v.Count > gallery.MaxRows:
		return cli.Usagef("--count must be 1 to %[2]d, not %[1]d", v.Count, gallery.MaxRows)
	case v.Dimension < 1 || v.Dimension > gallery.MaxDimension:
		return cli.Usagef("--dimension must be 1 to %[2]d, not %[1]d", v.Dimension, gallery.MaxDimension)
	}
	out, err := createAtomic(v.File)
	if err != nil {
		return err
	}
	defer out.discard()
	w, err := vectors.NewWriter[float32](out, v.Dimension)
	if err != nil {
		return err
	}
	from := specimen.NewTemplateGenerator(v.Seed, v.Dimension)
	show := c.Progress("vectors")
	const step = 1024 // large enough to keep all cores busy
	rows := make([][]float32, step)
	for at := 0; at < v.Count; at += step {
		if err := ctx.Err(); err != nil {
			return err
		}
		part := rows[:min(step, v.Count-at)]
		cores := cgroup.Cores()
		var group sync.WaitGroup
		for core := range cores {
			group.Go(func() {
				for i := core; i < len(part); i += cores {
					part[i] = from.Template(v.First+uint64(at+i), v.Picture)
				}
			})
		}
		group.Wait()
		for _, row := range part {
			if err := w.Write(row); err != nil {
				return out.wrapError(err)
			}
		}
		show(at+len(part), v.Count)
	}
	if err := w.Flush(); err != nil {
		return out.wrapError(err)
	}
	if err := out.commit(); err != nil {
		return err
	}
	c.Showf(v, "%s: %d vectors of %d dimensions\n", v.File, v.Count, v.Dimension)
	return nil
}
