package ruleset_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

func compiled(t testing.TB, document string) *ruleset.Rules {
	t.Helper()
	r, err := ruleset.Compile([]byte(document))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// document returns a rule set with these conditions, named r1, r2 and so on.
func document(conditions ...string) string {
	var rules []map[string]any
	for i, when := range conditions {
		rules = append(rules, map[string]any{"id": fmt.Sprintf("r%d", i+1), "when": when, "outcome": "review", "reason": "code", "text": "text"})
	}
	b, err := json.Marshal(map[string]any{"format": 1, "name": "mine", "version": "3", "rules": rules,
		"otherwise": []any{map[string]any{"from": 0, "outcome": "review", "reason": "low", "text": "low"}}})
	if err != nil {
		panic(err)
	}
	return string(b)
}

// Any change to the default set needs a new version, here and in default.json.
func TestDefaultVersion(t *testing.T) {
	const want = "default/8 sha256:78494ba4f0485770a48ef53ea9121ff41718b244144760c0d6e3ea4d930bbb28"
	if got := standard(t).Version(); got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
}

// The version depends on the contents, not on the formatting.
func TestVersion(t *testing.T) {
	one := compiled(t, document(`passed("face.match")`)).Version()
	var anything any
	if err := json.Unmarshal([]byte(document(`passed("face.match")`)), &anything); err != nil {
		t.Fatal(err)
	}
	b, err := json.MarshalIndent(anything, "", "\t")
	if err != nil {
		t.Fatal(err)
	}
	assert.Equal(t, compiled(t, string(b)).Version(), one, "one")
	assert.Regexp(t, `^mine/3 sha256:`, one)
	if other := compiled(t, document(`failed("face.match")`)).Version(); other == one {
		t.Error("other rules, the same version")
	}
}

func TestConditions(t *testing.T) {
	given := append(signals(map[string]engine.Status{ruleset.Match: engine.Failed, ruleset.Portrait: engine.Unavailable, ruleset.MRZ: ""}),
		engine.Signal{Name: "tenant.unknown", Status: engine.Passed})
	for when, holds := range map[string]bool{
		`passed("selfie.liveness")`:                                 true,
		`failed("selfie.liveness")`:                                 false,
		`unavailable("selfie.liveness")`:                            false,
		`passed("face.match")`:                                      false,
		`failed("face.match")`:                                      true,
		`unavailable("face.match")`:                                 false,
		`passed("document.portrait")`:                               false,
		`failed("document.portrait")`:                               false,
		`unavailable("document.portrait")`:                          true,
		`passed("document.zone")`:                                   false,
		`failed("document.zone")`:                                   false,
		`unavailable("document.zone")`:                              true,
		`value("selfie.liveness") > 0.9`:                            true,
		`value("selfie.liveness") > 1`:                              false,
		`value("face.match") < 0.3 && failed("face.match")`:         true,
		`"document.zone" in available`:                              false,
		`"face.match" in available`:                                 true,
		`available.exists(s, failed(s))`:                            true,
		`available.all(s, passed(s))`:                               false,
		`size(available) == 19`:                                     true,
		`size(available) == 18`:                                     false,
		`score > 50`:                                                true,
		`score + 1.0 > 100.0`:                                       false,
		`passed("selfie.liveness") ? score < 10.0 : score < 1000.0`: false,
	} {
		d := decided(t, compiled(t, document(when)), given)
		got := d.Reasons[0].Rule == "r1"
		assert.Equal(t, holds, got, "%s: result", when)
		if got {
			assert.Equal(t, "code", d.Reasons[0].Code, "%s: Reasons[0].Code", when)
		}
	}
}

// A rule that uses an unmeasured signal leads to review, whatever its own outcome.
func TestUnjudged(t *testing.T) {
	for _, when := range []string{`value("face.match") > 0.3`, `!(value("face.match") > 0.3)`, `score < 0`, `1 / (size(available) - size(available)) > 0`} {
		for _, s := range [][]engine.Signal{nil, {{Name: ruleset.Match, Status: engine.Unavailable, Value: number(0.9)}},
			{{Name: ruleset.Match, Status: engine.Passed}}} {
			d := decided(t, compiled(t, strings.Replace(document(when), `"review"`, `"review","escalate":true`, 2)), s)
			r := d.Reasons[0]
			if d.Outcome != ruleset.Review || r.Rule != "r1" || r.Code != "unjudged" || r.Text == "" || !r.Escalate {
				t.Errorf("%s on %v: %+v", when, s, d)
			}
		}
	}
	d := decided(t, compiled(t, document(`value("face.match") > 0.3 || passed("selfie.face")`)), nil)
	if r := d.Reasons[0]; r.Signal != ruleset.Match || !strings.Contains(r.Text, ruleset.Match) {
		t.Errorf("it does not say what was missing: %+v", r)
	}
}

func TestRefusedConditions(t *testing.T) {
	for name, c := range map[string]struct{ when, says string }{
		"a typo":                    {`passed("selfie.livness")`, `"selfie.liveness"`},
		"a typo in a list":          {`"face.matsch" in available`, `column 1`},
		"a typo, second line":       {"passed(\"face.match\") &&\n passed(\"face.mach\")", `line 2, column 9`},
		"a name put together":       {`passed("face." + "match")`, `overload`},
		"no name":                   {`passed(1)`, "in quotes"},
		"no quotes":                 {`passed(selfie.liveness)`, "undeclared reference to 'selfie'"},
		"no argument":               {`passed()`, "passed"},
		"two arguments":             {`passed("face.match", "face.match")`, "passed"},
		"a number":                  {`score`, "double"},
		"a text":                    {`"face.match"`, "string"},
		"anything":                  {`google.protobuf.Value{bool_value: true}`, "must be true or false"},
		"no expression":             {`passed("face.match"`, "column"},
		"unknown function":          {`matches("a", "a")`, "undeclared reference to 'matches'"},
		"hidden variable":           {`"face.match" in @passed`, "column"},
		"value compared with text":  {`value("face.match") == "face.match"`, "overload"},
		"deep":                      {strings.Repeat("(", 200) + "true" + strings.Repeat(")", 200), ""},
		"long":                      {strings.Repeat(" ", 1100) + "true", "1104 bytes"},
		"empty":                     {"", "is missing"},
		"many, one of them a typo":  {`passed("face.match") || passed("face.match2")`, "face.match2"},
		"long name in the message":  {`passed("` + strings.Repeat("é", 400) + `")`, "…"},
		"function of another thing": {`passed(score)`, "overload"},
	} {
		_, err := ruleset.Compile([]byte(document(`passed("face.match")`, c.when)))
		assert.ErrorIs(t, err, ruleset.ErrRules, name)
		assert.ErrorContains(t, err, `"r2"`, name)
		assert.ErrorContains(t, err, c.says, name)
		assert.LessOrEqual(t, len(err.Error()), 500, "%s: length of Compile", name)
	}
}

func TestRefusedDocuments(t *testing.T) {
	good := document(`passed("face.match")`)
	many := make([]string, 201)
	for i := range many {
		many[i] = "true"
	}
	otherwise := func(bands string) string {
		return good[:strings.Index(good, `"otherwise":`)] + `"otherwise":` + bands + good[strings.Index(good, `,"rules"`):]
	}
	_ = otherwise
	swap := func(old, new string) string {
		if !strings.Contains(good, old) {
			t.Fatalf("no %s in %s", old, good)
		}
		return strings.Replace(good, old, new, 1)
	}
	const low = `{"from":0,"outcome":"review","reason":"low","text":"low"}`
	band := func(bands string) string {
		return `{"format":1,"name":"n","version":"1","rules":[],"otherwise":[` + bands + `]}`
	}
	for name, c := range map[string]struct{ document, says string }{
		"empty":                    {"", ""},
		"no JSON":                  {"rules", ""},
		"two documents":            {good + good, ""},
		"a list":                   {"[]", ""},
		"null":                     {"null", "members"},
		"nested":                   {strings.Repeat("[", 60000), ""},
		"too large":                {good + strings.Repeat(" ", 190<<10), "bytes"},
		"no UTF-8":                 {swap(`"text":"text"`, "\"text\":\"\xff\""), ""},
		"too many rules":           {document(many...), "201 rules"},
		"unknown member":           {swap(`"name"`, `"names":1,"name"`), `"name"`},
		"unknown member of a rule": {swap(`"when"`, `"wen":"","when"`), `"when"`},
		"member in capitals":       {swap(`"when"`, `"When"`), `"when"`},
		"member twice":             {swap(`"when"`, `"when":"true","when"`), ""},
		"another format":           {swap(`"format":1`, `"format":3`), "format 3"},
		"no name":                  {swap(`"mine"`, `""`), "name"},
		"bad version":              {swap(`"3"`, `"3 or 4"`), "version"},
		"a rule without id":        {swap(`"r1"`, `""`), "rule 1"},
		"a rule named otherwise":   {swap(`"r1"`, `"otherwise"`), "already used"},
		"an id twice":              {strings.Replace(document("true", "true"), `"r2"`, `"r1"`, 1), "already used"},
		"a rule that accepts": {strings.Replace(good, `"review","reason":"code"`, `"accepted","reason":"code"`, 1),
			"accepted is the result when no rule applies"},
		"unknown outcome":             {strings.Replace(good, `"review","reason":"code"`, `"fine","reason":"code"`, 1), `"fine"`},
		"no reason":                   {swap(`"code"`, `""`), "reason"},
		"no text":                     {swap(`"text":"text"`, `"text":""`), "text"},
		"long text":                   {swap(`"text":"text"`, `"text":"`+strings.Repeat("a", 501)+`"`), "501 bytes"},
		"wrong type":                  {swap(`"r1"`, `[7]`), "single value"},
		"no bands":                    {band(""), "bands"},
		"bands not to 0":              {band(`{"from":50,"outcome":"review","reason":"low","text":"low"}`), "from 0"},
		"a band that rejects":         {band(`{"from":0,"outcome":"rejected","reason":"low","text":"low"}`), "a score alone"},
		"bands that rise":             {band(`{"from":50,"outcome":"accepted"},{"from":60,"outcome":"accepted"},` + low), "descending"},
		"band above 100":              {band(`{"from":101,"outcome":"accepted"},` + low), "0 to 100"},
		"better for a lower score":    {band(`{"from":90,"outcome":"review","reason":"low","text":"low"},{"from":80,"outcome":"accepted"},` + low), "better"},
		"accepted whatever the score": {band(`{"from":0,"outcome":"accepted"}`), "not allowed below 50"},
		"accepted with a text":        {band(`{"from":85,"outcome":"accepted","text":"well done"},` + low), "must not have a reason"},
		"a band without text":         {band(`{"from":0,"outcome":"review","reason":"low","text":""}`), "text"},
		"unknown member of a band":    {band(`{"form":0,"outcome":"review","reason":"low","text":"low"}`), `"from"`},
	} {
		r, err := ruleset.Compile([]byte(c.document))
		assert.Nil(t, r, "%s: Compile", name)
		assert.ErrorIs(t, err, ruleset.ErrRules, name)
		assert.ErrorContains(t, err, c.says, name)
		assert.LessOrEqual(t, len(err.Error()), 500, "%s: length of Compile", name)
	}
}

// A loop over all signals is allowed, a loop in a loop is not.
const (
	loop    = `available.all(a, passed(a))`
	endless = `available.all(a, available.all(b, a == b || a != b))`
)

// manySignals returns more signals than the cost estimate assumes.
func manySignals() []engine.Signal {
	all := make([]engine.Signal, 10000)
	for i := range all {
		all[i] = fact(fmt.Sprintf("signal.%d", i), true)
	}
	return all
}

func repeated(condition string, n int) string {
	return document(slices.Repeat([]string{condition}, n)...)
}

func TestCost(t *testing.T) {
	for name, d := range map[string]string{"endless": document("true", endless), "many together": repeated(loop, 100)} {
		r, err := ruleset.Compile([]byte(d))
		assert.Nil(t, r, "%s: Compile", name)
		assert.ErrorIs(t, err, ruleset.ErrCost, name)
		assert.NotErrorIs(t, err, ruleset.ErrRules, name)
		assert.ErrorContains(t, err, `rule "r`, name)
	}
	all := manySignals()
	rules := compiled(t, document(loop))
	d, err := rules.Decide(context.Background(), all)
	assert.ErrorIs(t, err, ruleset.ErrCost)
	assert.Empty(t, d.Outcome, "Outcome")
	assert.ErrorContains(t, err, `"r1"`)
	if d := decided(t, rules, all[:100]); d.Reasons[0].Rule != "r1" {
		t.Errorf("after one that was stopped: %+v", d)
	}
	// Each rule alone is within the limit, all together are not.
	some := all[:500]
	decided(t, rules, some)
	d, err = compiled(t, repeated(loop, 20)).Decide(context.Background(), some)
	assert.ErrorIs(t, err, ruleset.ErrCost, "%+v", d)
}

// What the cost limit allows at most.
func BenchmarkCostLimit(b *testing.B) {
	rules, all := compiled(b, repeated(loop, 20)), manySignals()[:500]
	for b.Loop() {
		if _, err := rules.Decide(context.Background(), all); !errors.Is(err, ruleset.ErrCost) {
			b.Fatal(err)
		}
	}
}

func BenchmarkCompile(b *testing.B) {
	for b.Loop() {
		if _, err := ruleset.Default(); err != nil {
			b.Fatal(err)
		}
	}
}

// Any set that compiles can decide, and never accepts without signals.
func FuzzCompile(f *testing.F) {
	for _, when := range []string{`passed("face.match")`, `score > 3 && !(value("face.match") < 0.5)`, loop, endless,
		`passed("`, `[1,2].exists(x, x == 1)`, `has(score)`, `{1: true}[1]`, "`a`"} {
		f.Add([]byte(document(when)))
	}
	f.Add([]byte(bands))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := ruleset.Compile(b)
		if err != nil {
			require.Nil(t, r, "Compile")
			if !errors.Is(err, ruleset.ErrRules) {
				require.ErrorIs(t, err, ruleset.ErrCost)
			}
			return
		}
		d, err := r.Decide(context.Background(), nil)
		require.NoError(t, err)
		require.NotEqual(t, ruleset.Accepted, d.Outcome, "Outcome")
		require.NotEmpty(t, d.Reasons, "Reasons")
		if _, err := r.Decide(context.Background(), signals(nil)); err != nil {
			t.Fatal(err)
		}
	})
}
