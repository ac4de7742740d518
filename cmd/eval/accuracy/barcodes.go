package accuracy

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/text/encoding/charmap"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine"
	"gatehouse/engine/barcode"
)

//go:embed barcodes.py
var zxingScript string

// nestedSymbols is a picture of one QR symbol within another. The truth has only one of them.
const nestedSymbols = "qrcode-2/16.png"

// Barcodes counts the pictures of barcodes that Gatehouse and zxing-cpp read, in one run.
func Barcodes(ctx context.Context, r *figure.Report, o rig.Options) error {
	r.Declare(figure.Info("barcodes_read", "pictures", 0), figure.Goal("barcodes_wrong", "pictures", 0, "<=", 0),
		figure.Info("barcodes_read_zxing_cpp", "pictures", 0), figure.Goal("barcodes_lead_over_zxing_cpp", "pictures", 0, ">=", 0))
	files, err := fs.Glob(os.DirFS(o.Data), "documents/barcodes/*/*.png")
	if err != nil || len(files) == 0 {
		r.Skip("no-data")
		fmt.Fprintf(r.Out, "There is no documents/barcodes in %s, so nothing was measured; name the data with --data.\n\n", o.Data)
		return err
	}
	truths, ours := make([]string, len(files)), make([][]string, len(files))
	for i := range files {
		files[i] = filepath.Join(o.Data, files[i])
		if truths[i], err = readBarcodeTruth(files[i]); err != nil {
			return err
		}
		if ours[i], err = scanBarcodes(ctx, files[i]); err != nil {
			return fmt.Errorf("%s: %w", files[i], err)
		}
	}
	t := figure.Table{Title: "Barcodes, compared with zxing-cpp", Head: []string{"program", "read", "wrong"},
		Note: fmt.Sprintf("%d pictures of PDF417 and QR symbols from ZXing's test set, in one run. A picture is read if its exact text is returned, "+
			"and wrong if any other text is, except for the second symbol in %s. zxing-cpp has its default settings. The set was also used "+
			"in development.", len(files), nestedSymbols)}
	count := func(program string, texts [][]string) (read, wrong int) {
		for i, truth := range truths {
			if slices.Contains(texts[i], truth) {
				read++
			} else {
				fmt.Fprintf(r.Progress, "%s does not read %s\n", program, files[i])
			}
			others := slices.DeleteFunc(slices.Clone(texts[i]), func(text string) bool { return text == truth })
			if len(others) > 1 || len(others) == 1 && !strings.HasSuffix(filepath.ToSlash(files[i]), nestedSymbols) {
				wrong++
				fmt.Fprintf(r.Progress, "%s misreads %s: %q\n", program, files[i], texts[i])
			}
		}
		t.Add(program, fmt.Sprint(read), fmt.Sprint(wrong))
		return read, wrong
	}
	read, wrong := count("gatehouse", ours)
	r.Measure("barcodes_read", float64(read))
	r.Measure("barcodes_wrong", float64(wrong))
	switch theirs, why, err := scanWithZXing(ctx, r, files); {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		fmt.Fprintf(r.Progress, "zxing-cpp is skipped: %s: %v\n", why, err)
		r.Skip(why)
	default:
		peer, _ := count("zxing-cpp", theirs)
		r.Measure("barcodes_read_zxing_cpp", float64(peer))
		r.Measure("barcodes_lead_over_zxing_cpp", float64(read-peer))
	}
	r.Table(t)
	return nil
}

// readBarcodeTruth returns the content of a picture's symbol, which lies beside it as UTF-8 in a .txt file or as bytes in a .bin file.
func readBarcodeTruth(picture string) (string, error) {
	stem := strings.TrimSuffix(picture, ".png")
	b, err := os.ReadFile(stem + ".txt")
	if errors.Is(err, fs.ErrNotExist) {
		if b, err = os.ReadFile(stem + ".bin"); err == nil {
			b, err = charmap.ISO8859_1.NewDecoder().Bytes(b)
		}
	}
	return string(b), err
}

// scanBarcodes scans every view, so that a wrong text in any of them is counted.
func scanBarcodes(ctx context.Context, file string) ([]string, error) {
	b, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	p, err := engine.Decode(ctx, b)
	if err != nil {
		return nil, err
	}
	symbols, _ := barcode.Scan(ctx, p, func(barcode.Symbol) bool { return false }) // An error is a picture that is not read.
	var texts []string
	for _, s := range symbols {
		texts = append(texts, s.Text)
	}
	return texts, ctx.Err()
}

// scanWithZXing installs zxing-cpp if necessary, and runs it. why names what is missing, and err has the details.
func scanWithZXing(ctx context.Context, r *figure.Report, files []string) (texts [][]string, why string, err error) {
	peer := rig.Python{Name: "zxing-cpp", Packages: []string{"zxing-cpp==3.2.1", "pillow==13.0.0"}}
	interpreter, why, err := peer.Install(ctx, r.Progress)
	if err != nil {
		return nil, why, err
	}
	out, err := rig.Output(ctx, interpreter, append([]string{"-c", zxingScript}, files...)...)
	if err != nil {
		return nil, "failed", err
	}
	texts = make([][]string, len(files))
	lines := json.NewDecoder(bytes.NewReader(out))
	for i := range texts {
		if err := lines.Decode(&texts[i]); err != nil {
			return nil, "failed", err
		}
	}
	return texts, "", nil
}
