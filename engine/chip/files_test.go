package chip_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/testissuer"
)

func TestReadDirGoesByTag(t *testing.T) {
	f := answered(issuer(testissuer.Options{}), passport("UTO"))
	dir := fstest.MapFS{}
	for name, b := range map[string][]byte{
		"EF.SOD": f.Data[chip.SOD], "copy of sod": f.Data[chip.SOD], "Datagroup1.bin": f.Data[chip.DG1], "DG1.bin": f.Data[chip.DG2],
		"010B": f.Data[chip.DG11], "dg14": f.Data[chip.DG14], "EF_DG15.dat": f.Data[chip.DG15], "aa.bin": f.Response,
		"EF.COM": []byte("\x60\x07\x5f\x01\x040107"), "EF.DIR": []byte("\x61\x03\x4f\x01\xa0"), "EF.CardAccess": []byte("\x31\x02\x30\x00"),
		"DG3.bin": {}, "nonce.txt": []byte("c3a1b2c3d4e5f607\n"), "face.jpg": []byte(portrait), "old/DG1.bin": []byte("?"),
		"signer.cer": issuer(testissuer.Options{}).Signer.Raw,
	} {
		dir[name] = &fstest.MapFile{Data: b}
	}
	if got, err := chip.ReadDir(dir); err != nil || !reflect.DeepEqual(got, f) {
		t.Errorf("got %d files, %v", len(got.Data), err)
	}
	for name, c := range map[string]struct {
		content string
		want    error
	}{
		"holiday.jpg": {"\x63\x02\x01\x00", chip.ErrBiometric},
		"DG7.bin":     {"\x76\x02\x01\x00", chip.ErrBiometric},
		"DG12.bin":    {"\x6c\x20\x01", chip.ErrMalformed},
		"EF_SOD.bin":  {hex.EncodeToString(f.Data[chip.SOD]), chip.ErrMalformed},
		"second":      {string(flipped(f.Data[chip.DG1], -1, 1)), chip.ErrMalformed},
	} {
		dir[name] = &fstest.MapFile{Data: []byte(c.content)}
		if _, err := chip.ReadDir(dir); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
		delete(dir, name)
	}
}

func TestCheck(t *testing.T) {
	f := must(issuer(testissuer.Options{}).Issue(passport("UTO")))
	for what, c := range map[string]struct {
		files chip.Files
		want  error
	}{
		"complete":       {f, nil},
		"empty":          {chip.Files{}, chip.ErrMalformed},
		"fingers":        {with(f, "DG13", []byte{0x63, 0}), chip.ErrBiometric},
		"fingers in DG2": {with(f, chip.DG2, bytes.Replace(f.Data[chip.DG2], []byte("FAC"), []byte("FIR"), 1)), chip.ErrBiometric},
		"wrong key":      {with(f, "DG13", f.Data[chip.DG1]), chip.ErrMalformed},
		"huge":           {with(f, chip.DG2, slices.Concat(f.Data[chip.DG2], make([]byte, chip.MaxFileSize))), chip.ErrMalformed},
		"nested":         {with(f, chip.SOD, slices.Concat([]byte{0x77, 0x80}, bytes.Repeat([]byte{0x30, 0x80}, 400_000))), chip.ErrMalformed},
		"4 GiB long":     {with(f, chip.SOD, []byte("\x77\x84\xff\xff\xff\xff\x30")), chip.ErrMalformed},
		"lower case":     {with(f, chip.DG1, flipped(f.Data[chip.DG1], 12, 0x20)), chip.ErrMalformed},
	} {
		if err := c.files.Check(); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", what, err, c.want)
		}
	}
}

func TestAddNamesTheFault(t *testing.T) {
	f := must(issuer(testissuer.Options{}).Issue(passport("UTO")))
	for want, b := range map[string][]byte{
		"is empty":              {},
		"DG2 is cut off":        f.Data[chip.DG2][:len(f.Data[chip.DG2])-1],
		"status bytes 90 00":    slices.Concat(f.Data[chip.DG1], []byte{0x90, 0}),
		"DG1 has 3 extra bytes": slices.Concat(f.Data[chip.DG1], []byte{1, 2, 3}),
		"is text":               []byte(hex.EncodeToString(f.Data[chip.DG1])),
		"does not begin like":   {0xff, 0xd8, 0xff},
	} {
		err := new(chip.Files).Add("dump.bin", b)
		if !errors.Is(err, chip.ErrMalformed) || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "dump.bin") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
