package local

import (
	"context"
	"os"
	"path/filepath"

	"gatehouse/appliance/workstation/pilot"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine"
	"gatehouse/engine/picture"
)

// drawExample refuses a folder with files in it, which could be the bank's real ones.
func drawExample(ctx context.Context, c *cli.Call, dir string) error {
	if entries, _ := os.ReadDir(dir); len(entries) > 0 {
		return cli.Refusef(dir, "the folder is not empty; name a new one for the example")
	}
	e, err := c.OpenEngine(ctx)
	if err != nil {
		return err
	}
	defer e.Close()
	if err := writeExample(ctx, e, dir); err != nil {
		return err
	}
	file := filepath.Join(dir, pilot.ExampleFile)
	c.Showf(map[string]string{"file": file}, "%s: invented customers with one face; their documents need --accept-specimens\n", file)
	return nil
}

func writeExample(ctx context.Context, e *engine.Engine, dir string) (err error) {
	var example pilot.Example
	for asset, to := range map[assets.Asset]**picture.Picture{assets.Portrait: &example.Portrait, assets.Selfie: &example.Selfie} {
		content, err := asset.Open()
		if err != nil {
			return err
		}
		if *to, err = e.Decode(ctx, content); err != nil {
			return err
		}
	}
	if example.Portrait, err = CropPortrait(ctx, e, example.Portrait, "the portrait"); err != nil {
		return err
	}
	if example.Font, err = assets.OCRB.Open(); err != nil {
		return err
	}
	return example.Write(ctx, dir)
}
