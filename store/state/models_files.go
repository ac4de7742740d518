package state

import (
	"bytes"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// The file of an imported pack is stored as blobs. Their rows make the nodes replicate them, back them up and
// spare them in the sweep, exactly as they do with pictures.

// packOwner is the owner in the blobs table of every part of a pack file. No session or list has this key.
const packOwner = "models"

// SamePack reports whether two references mean the same pack, wherever its file is stored.
func SamePack(a, b *command.ModelPack) bool {
	return a != nil && b != nil && a.Name == b.Name && a.Model == b.Model && bytes.Equal(a.Sha256, b.Sha256)
}

// PackBlobs returns the blobs that hold the files of both packs.
func PackBlobs(m *command.Models) []string {
	return slices.Concat(m.GetActive().GetBlobs(), m.GetOther().GetBlobs())
}

// keepPack references the blobs of a pack that enters the Models row.
func (a *applier) keepPack(p *command.ModelPack) error {
	for _, name := range p.GetBlobs() {
		if !rule.IsValidName(name) {
			return rule.Refuse(Malformed)
		}
		if a.Get(table.Blobs, table.Key(name)) != nil { // a shared blob would be deleted with its first owner
			return rule.Refuse(Exists)
		}
		a.Put(table.Blobs, table.Key(name), table.Key(packOwner))
	}
	a.Answer.Named = append(a.Answer.Named, p.GetBlobs()...)
	return nil
}

// dropPack releases the blobs of a pack that leaves the Models row.
func (a *applier) dropPack(p *command.ModelPack) {
	for _, name := range p.GetBlobs() {
		a.Del(table.Blobs, table.Key(name))
	}
	a.Answer.Blobs = append(a.Answer.Blobs, p.GetBlobs()...)
}

// isPackBlob reports whether a blob belongs to one of the packs in use.
func (c *checker) isPackBlob(name string) bool {
	return slices.Contains(PackBlobs(rule.LoadOrNil[command.Models](c, table.Meta, string(table.MetaModels))), name)
}

func (c *checker) checkPackFiles() error {
	for _, name := range PackBlobs(rule.LoadOrNil[command.Models](c, table.Meta, string(table.MetaModels))) {
		at := table.DescribeRow(table.Blobs, table.Key(name))
		if err := c.Expect(string(c.Get(table.Blobs, table.Key(name))) == packOwner, "model pack",
			at, "the part is unknown or belongs to another owner"); err != nil {
			return err
		}
		if c.blob == nil {
			continue
		}
		if err := c.blob(name); err != nil {
			if err := c.AddFinding("model pack", at, "cannot verify a part of the pack's file: %v", err); err != nil {
				return err
			}
		}
	}
	return nil
}
