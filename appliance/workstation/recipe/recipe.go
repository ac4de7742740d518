// Package recipe builds a model pack from a recipe: a short YAML file that names ONNX models, their licences
// and their pre-processing.
//
// It must never guess a model's pre-processing, because wrong values lower the accuracy without any error.
package recipe

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/engine/pack"
	"gatehouse/store/textfile"
)

// MaxSize is the size limit of a recipe and of a licence's text.
const MaxSize = 1 << 20

// Recipe names a pack and the models in which it differs from the base pack.
type Recipe struct {
	ID      string  `json:"id"`
	Version string  `json:"version"`
	Models  []Model `json:"models"`
	// Liveness is required if the recipe replaces the liveness models.
	Liveness *LivenessThresholds `json:"liveness"`
}

// LivenessThresholds are the thresholds on P(live) that the bank chose for its own liveness models.
type LivenessThresholds struct {
	Live   float64 `json:"threshold_live"`
	Attack float64 `json:"threshold_attack"`
}

// Model is one model of a recipe. It has exactly one source: Builtin, File or Hub.
type Model struct {
	// Builtin is the name of a model in the base pack.
	Builtin string `json:"builtin"`
	// File is an ONNX file, or a folder that holds exactly one.
	File string   `json:"file"`
	Hub  *HubFile `json:"hub"`
	// Weight is a recogniser's share of the similarity, relative to the others'.
	Weight *float64 `json:"weight"`

	Name       string               `json:"name"`
	Task       pack.Task            `json:"task"`
	SHA256     string               `json:"sha256"`
	Licence    Licence              `json:"licence"`
	Provenance pack.Provenance      `json:"provenance"`
	Input      Input                `json:"input"`
	Outputs    []string             `json:"outputs"`
	Dimensions int                  `json:"dimensions"`
	Unmirrored bool                 `json:"unmirrored"`
	Liveness   *pack.LivenessConfig `json:"liveness"`
	Limits     []string             `json:"limits"`
}

// Licence names a licence and its text: a local file, or one in the model's repository.
type Licence struct {
	SPDX    string `json:"spdx"`
	File    string `json:"file"`
	HubFile string `json:"hub_file"`
}

// Input is a model's pre-processing. Mean and Std are each one number, or one for each channel. The other
// fields, except Colour, are read from the model if they are left out.
type Input struct {
	Colour pack.Colour `json:"colour"`
	Mean   any         `json:"mean"`
	Std    any         `json:"std"`
	Layout pack.Layout `json:"layout"`
	Width  int         `json:"width"`
	Height int         `json:"height"`
}

// Parse reads a recipe and checks all that needs no model file, so that a mistake costs no download. Its error
// is a strictyaml.Mistakes.
func Parse(text []byte, base *pack.Pack) (*Recipe, error) {
	r := &Recipe{}
	d := strictyaml.Read(textfile.Decode(text), r)
	if d.IsReadable() {
		r.check(d, base)
	}
	if err := d.Err(); err != nil {
		return nil, err
	}
	return r, nil
}

const nameRule = "1 to 64 letters, digits, dots, dashes or underscores, and start with a letter or digit"

func isName(s string) bool {
	return regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`).MatchString(s)
}

func (r *Recipe) check(d *strictyaml.Document, base *pack.Pack) {
	switch {
	case !isName(r.ID):
		d.AddMistake("id", "id must have %s", nameRule)
	case r.ID == base.ID || r.ID == pack.StarterID || strings.HasPrefix(r.ID, "gatehouse"):
		d.AddMistake("id", "the id %q is taken or reserved for built-in packs; choose another", r.ID)
	}
	if !isName(r.Version) {
		d.AddMistake("version", "version must have %s", nameRule)
	}
	if len(r.Models) == 0 {
		d.AddMistake("models", "models must list at least one model")
	}
	names, tasks := map[string]bool{}, map[pack.Task]bool{}
	hasOwnLiveness := false
	for i := range r.Models {
		m := &r.Models[i]
		mistake := func(field, format string, args ...any) {
			d.AddMistake(strings.TrimSuffix(fmt.Sprintf("models/%d/%s", i, field), "/"), format, args...)
		}
		if m.Builtin != "" {
			m.checkBuiltin(mistake, base)
		} else {
			m.checkOwn(mistake)
		}
		switch {
		case names[m.Name] && m.Name != "":
			mistake("name", "two models are named %.64q", m.Name)
		case tasks[m.Task] && m.Task != pack.FaceEmbed && m.Task != pack.FaceLiveness && m.Task != "":
			mistake("task", "a pack has only one model for %.40s", m.Task)
		}
		if m.Weight != nil && (m.Task != pack.FaceEmbed && m.Task != "" || *m.Weight < 0.001 || *m.Weight > 1000) {
			mistake("weight", "weight must be from 0.001 to 1000, and only a recogniser has one")
		}
		names[m.Name], tasks[m.Task] = true, true
		hasOwnLiveness = hasOwnLiveness || m.Task == pack.FaceLiveness
	}
	for _, kept := range base.Models {
		if i := slices.IndexFunc(r.Models, func(m Model) bool { return m.Name == kept.Name }); i >= 0 && !tasks[kept.Task] {
			d.AddMistake(fmt.Sprintf("models/%d/name", i), "the pack already has a model named %q, for %s", kept.Name, kept.Task)
		}
	}
	switch l := r.Liveness; {
	case l == nil && hasOwnLiveness:
		d.AddMistake("models", "the built-in thresholds do not apply to other liveness models; add 'liveness: {threshold_live: …, threshold_attack: …}'")
	case l != nil && !(0 < l.Attack && l.Attack <= l.Live && l.Live < 1):
		d.AddMistake("liveness", "the thresholds must be 0 < threshold_attack ≤ threshold_live < 1")
	}
}

// mistakeFunc reports a mistake in a field of a model.
type mistakeFunc func(field, format string, args ...any)

func findModel(p *pack.Pack, name string) *pack.Model {
	if i := slices.IndexFunc(p.Models, func(m pack.Model) bool { return m.Name == name }); i >= 0 {
		return &p.Models[i]
	}
	return nil
}

// checkBuiltin also sets the model's name and task.
func (m *Model) checkBuiltin(mistake mistakeFunc, base *pack.Pack) {
	rest := *m
	rest.Builtin, rest.Weight = "", nil
	if !reflect.ValueOf(rest).IsZero() {
		mistake("builtin", "a built-in model takes only a weight; remove its other members")
	}
	found := findModel(base, m.Builtin)
	if found == nil {
		var recognisers []string
		for _, r := range base.Find(pack.FaceEmbed) {
			recognisers = append(recognisers, r.Name)
		}
		mistake("builtin", "no built-in model is named %.64q; the recognisers are %s, and 'gatehouse models list' shows the other models",
			m.Builtin, strings.Join(recognisers, " and "))
		return
	}
	m.Name, m.Task = found.Name, found.Task
}

// outputCounts returns the number of outputs that the engine reads for each task.
func outputCounts() map[pack.Task]int {
	return map[pack.Task]int{
		pack.FaceEmbed: 1, pack.FaceDetect: 2, pack.FaceLandmarks: 1, pack.FaceLiveness: 1, pack.FaceMesh: 2, pack.FaceVisibility: 1,
		pack.TextDetect: 1, pack.TextRecognise: 1, pack.MRZRecognise: 1,
	}
}

// checkOwn also sets the default task.
func (m *Model) checkOwn(mistake mistakeFunc) {
	m.Task = cmp.Or(m.Task, pack.FaceEmbed)
	if !isName(m.Name) {
		mistake("name", "name must have %s", nameRule)
	}
	if outputCounts()[m.Task] == 0 && !m.Task.IsObsolete() {
		mistake("task", "unknown task %.40q; the tasks are %s", m.Task, slices.Sorted(maps.Keys(outputCounts())))
	}
	m.checkSource(mistake)
	if m.Licence == (Licence{}) {
		mistake("licence", "a model needs 'licence: {spdx: …, file: …}'")
	} else if err := checkLicenceID(m.Licence.SPDX); err != nil {
		mistake("licence/spdx", "%v", err)
	}
	if m.Provenance.Upstream == "" || m.Provenance.TrainingData == "" {
		mistake("provenance", "provenance needs upstream and training_data; write \"unknown\" for what is not known")
	}
	if m.Dimensions < 0 || m.Dimensions > 0 && m.Task != pack.FaceEmbed {
		mistake("dimensions", "dimensions must be positive, and only a recogniser has them")
	}
	if (m.Liveness != nil) != (m.Task == pack.FaceLiveness) {
		mistake("liveness", "a model for %s, and no other, needs 'liveness: {crop_scales: […], live_class: …}'", pack.FaceLiveness)
	}
	m.Input.check(mistake)
}

func (m *Model) checkSource(mistake mistakeFunc) {
	if (m.File == "") == (m.Hub == nil) {
		mistake("", "a model needs exactly one of file, hub and builtin")
	}
	if m.SHA256 != "" && !regexp.MustCompile(`^[0-9A-Fa-f]{64}$`).MatchString(m.SHA256) {
		mistake("sha256", "sha256 must have 64 hexadecimal digits")
	}
	switch l := m.Licence; {
	case l != Licence{} && (l.File == "") == (l.HubFile == ""):
		mistake("licence", "licence needs its text: either file, on this machine, or hub_file, in the model's repository")
	case l.HubFile != "" && (m.Hub == nil || !fs.ValidPath(l.HubFile)):
		mistake("licence/hub_file", "hub_file must be a path in the repository of a model from a hub; use file for a text on this machine")
	}
	if m.Hub == nil {
		return
	}
	if !regexp.MustCompile(`^\w[\w.-]*/\w[\w.-]*$`).MatchString(m.Hub.Repository) {
		mistake("hub/repository", "repository must be OWNER/NAME, without the hub's address")
	}
	if !fs.ValidPath(m.Hub.Name) {
		mistake("hub/file", "hub.file must be the model's path in the repository, such as onnx/model.onnx")
	}
}

func (in *Input) check(mistake mistakeFunc) {
	if in.Colour == "" && in.Mean == nil && in.Std == nil {
		mistake("input", "a model needs its pre-processing, such as 'input: {colour: rgb, mean: 127.5, std: 127.5}'; see the model's documentation")
		return
	}
	if in.Colour != pack.RGB && in.Colour != pack.BGR && in.Colour != pack.Grey {
		mistake("input/colour", "input.colour must be rgb, bgr or grey; the model's documentation says which")
	}
	channels := in.Colour.Channels()
	if perChannel(in.Mean, channels) == nil {
		mistake("input/mean", "input.mean must be a number, or a list of %d; a value v of 0 to 255 is fed as (v − mean) / std", channels)
	}
	if std := perChannel(in.Std, channels); std == nil || slices.Min(std) <= 0 {
		mistake("input/std", "input.std must be a positive number, or a list of %d; a value v of 0 to 255 is fed as (v − mean) / std", channels)
	}
	if in.Layout != "" && in.Layout != pack.NCHW && in.Layout != pack.NHWC {
		mistake("input/layout", "input.layout must be nchw or nhwc")
	}
	if min(in.Width, in.Height) < 0 || max(in.Width, in.Height) > maxSide {
		mistake("input", "input.width and input.height must be from 1 to %d", maxSide)
	}
}

// perChannel returns a number or a list as one value for each channel, or nil if it is neither.
func perChannel(value any, channels int) []float32 {
	list, isList := value.([]any)
	if !isList {
		list = slices.Repeat([]any{value}, channels)
	}
	var values []float32
	for _, v := range list {
		number, isNumber := v.(float64)
		if !isNumber || len(list) != channels || math.Abs(number) > math.MaxFloat32 {
			return nil
		}
		values = append(values, float32(number))
	}
	return values
}

// checkLicenceID refuses an SPDX expression that names no licence, or one that forbids commercial use. It
// catches oversights and is no legal review.
func checkLicenceID(spdx string) error {
	switch strings.ToLower(strings.TrimSpace(spdx)) {
	case "", "unknown", "none", "noassertion", "other", "unlicensed":
		return errors.New("licence.spdx must name the model's licence, such as Apache-2.0, or LicenseRef-NAME for a contract")
	}
	if regexp.MustCompile(`(?i)(^|[^a-z])(nc|ncgl|non[- ]?commercial|research|polyform-strict)([^a-z]|$)`).MatchString(spdx) {
		return fmt.Errorf("the licence %.60q forbids commercial use; choose another model, or obtain a commercial licence and name that", spdx)
	}
	return nil
}

// checkLicenceText refuses a text that forbids commercial use in one of the usual phrases, whatever its SPDX
// identifier says. The word "noncommercial" is not enough, because the GPL has it too.
func checkLicenceText(text []byte) error {
	text = bytes.Join(bytes.Fields(textfile.Decode(text)), []byte(" "))
	if len(text) == 0 {
		return errors.New("the file is empty; save the licence's text in it")
	}
	forbids := regexp.MustCompile(`(?i)attribution-noncommercial|polyform noncommercial|(non-?commercial|research) (use|purposes?) only`)
	if phrase := forbids.Find(text); phrase != nil {
		return fmt.Errorf("the text forbids commercial use (%q); choose another model, or obtain a commercial licence and name that", phrase)
	}
	return nil
}
