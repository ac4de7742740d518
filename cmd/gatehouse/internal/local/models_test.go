package local

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"image"
	"image/png"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/onnxwriter"
	"gatehouse/engine/pack"
	"gatehouse/store/testtier"
)

func runCommand(t *testing.T, command cli.Command, args string) ([]byte, error) {
	t.Helper()
	var out bytes.Buffer
	call := &cli.Call{Out: &cli.Output{W: &out}, Err: io.Discard}
	err := command.Execute(t.Context(), call, strings.Fields(args))
	return out.Bytes(), err
}

// serveRecogniser starts a hub with a model that returns a picture's means in 4×4 cells.
func serveRecogniser(t *testing.T) {
	g := onnxwriter.New("cells", "test")
	g.AddInput("data", onnxwriter.Float32, 1, 3, 112, 112)
	cell := []int64{28, 28}
	g.AddNode("AveragePool", []string{"data"}, []string{"cells"},
		onnxwriter.Attr{Name: "kernel_shape", Value: cell}, onnxwriter.Attr{Name: "strides", Value: cell})
	g.AddNode("Flatten", []string{"cells"}, []string{"vector"})
	g.AddOutput("vector", onnxwriter.Float32, 1, 48)
	model, err := g.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{"/a/b/resolve/main/cells.onnx": model, "/a/b/resolve/main/LICENSE": []byte("MIT License")}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { w.Write(files[r.URL.Path]) }))
	t.Cleanup(server.Close)
	for name, value := range map[string]string{"HF_ENDPOINT": server.URL, "HF_TOKEN": "", "REQUESTS_CA_BUNDLE": "", "CURL_CA_BUNDLE": ""} {
		t.Setenv(name, value)
	}
}

// writePeople writes an aligned picture of randomly coloured cells for each person.
func writePeople(t *testing.T, dir string, people int) {
	random := rand.New(rand.NewPCG(1, 1))
	for person := range people {
		p := image.NewRGBA(image.Rect(0, 0, 112, 112))
		for cell := range 16 {
			row := bytes.Repeat([]byte{byte(random.Uint32()), byte(random.Uint32()), byte(random.Uint32()), 255}, 28)
			for y := range 28 {
				copy(p.Pix[p.PixOffset(cell%4*28, cell/4*28+y):], row)
			}
		}
		var b bytes.Buffer
		encoder := png.Encoder{CompressionLevel: png.NoCompression}
		name := filepath.Join(dir, fmt.Sprintf("%d.png", person))
		if err := errors.Join(os.MkdirAll(dir, 0o700), encoder.Encode(&b, p), os.WriteFile(name, b.Bytes(), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestFromAHubToACalibratedPack(t *testing.T) {
	testtier.Full(t)
	t.Chdir(t.TempDir())
	serveRecogniser(t)
	writePeople(t, "many", 340)
	writePeople(t, "few", 10)
	const text = `{id: bank, version: 1, models: [{name: cells, hub: {repository: a/b, file: cells.onnx}, licence: {spdx: MIT, hub_file: LICENSE},
  provenance: {upstream: a test, training_data: none}, input: {colour: rgb, mean: 127.5, std: 128}}]}`
	if err := os.WriteFile("recipe.yaml", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := runCommand(t, modelsBuildCommand(), "recipe.yaml"); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{"": "UNCALIBRATED", "--json": `"uncalibrated"`} {
		if out, err := runCommand(t, ModelCommands()[0], "--models bank-1.pack "+args); err != nil || !bytes.Contains(out, []byte(want)) {
			t.Errorf("listing the draft: %v: %s", err, out)
		}
	}
	for args, want := range map[string]string{
		"many --models bank-1.pack":                                 "--out CALIBRATED",
		"many --models bank-1.pack --out bank-1.pack":               "--force",
		"few --models bank-1.pack --out few.pack --report few.html": "found 10 people, and calibrating takes about 2800",
	} {
		if _, err := runCommand(t, modelsEvalCommand(), args); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", args, err, want)
		}
	}
	out, err := runCommand(t, modelsEvalCommand(), "many --models bank-1.pack --out new.pack --report new.html --json")
	var result struct {
		People int
		Out    writtenPack
	}
	err = errors.Join(err, json.Unmarshal(out, &result))
	require.NoError(t, err, "%s", out)
	require.Equal(t, 340, result.People, "result.People")
	if p, err := pack.OpenPath("new.pack"); err != nil || p.Calibration.Match.EmbeddingID != result.Out.EmbeddingID {
		t.Errorf("the calibrated pack: %v", err)
	}
	out, err = runCommand(t, modelsEvalCommand(), "many --models new.pack --compare new.pack --json")
	if err != nil || !bytes.Contains(out, []byte("was calibrated on these pictures")) {
		t.Errorf("measuring on the fitted people: %v: %s", err, out)
	}
	rows := "Ref,name,Scan,selfie\n"
	for i := range 100 {
		rows += fmt.Sprintf("K-%d,Anna Berg,%[1]d.png,%d.png\n", i, 100+i)
	}
	require.NoError(t, os.WriteFile("few/c.csv", []byte(rows), 0o600))
	out, err = runCommand(t, modelsEvalCommand(), "few/c.csv --column Scan=document_front --pictures many --models new.pack --json")
	require.NoError(t, errors.Join(err, json.Unmarshal(out, &result)), "measuring on the pilot's file: %s", out)
	assert.Equal(t, 100, result.People, "people in the pilot's file")
	if files, _ := filepath.Glob("*"); !slices.Equal(files, []string{"bank-1.pack", "few", "many", "new.html", "new.pack", "recipe.yaml"}) {
		t.Errorf("files left: %v", files)
	}
}
