package audit_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/testtier"
	"gatehouse/ui/browser/tabtest"
)

const sampleVectors = root + "/store/audit/sample/testdata"

// sampleCase is a bundle among the test vectors, with the auditor's request, its code and a part of its verdict.
type sampleCase struct {
	bundle, request string
	code            int
	named           string
}

func sampleCases(t *testing.T) []sampleCase {
	request := string(read(t, sampleVectors, "request"))
	return []sampleCase{
		{"good", request, 0, "2 of 3 customers"},
		{"swapped-picture", request, 62, "is not the file of event"},
		{"changed-name", request, 62, "its surname differs"},
		{"omitted-file", request, 62, "the result is omitted"},
		{"substituted-file", request, 61, "not in the sample"},
		{"good", strings.Replace(request, "nonce ", "nonce other-", 1), 61, "drawn for another request"},
	}
}

func TestCommandVerifiesASample(t *testing.T) {
	for _, c := range sampleCases(t) {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(dir+"/secret", read(t, sampleVectors, "secret"), 0o600))
		require.NoError(t, os.WriteFile(dir+"/request", []byte("\uFEFF"+strings.ReplaceAll(c.request, "\n", "\r\n")), 0o600))
		code, out, errs := gatehouse(t, cli.Build{}, "audit", "verify", sampleVectors+"/"+c.bundle+".ekab", "--trust", sampleVectors+"/policy",
			"--sample", dir+"/request", "--secret", dir+"/secret", "--files", dir+"/files")
		assert.Equal(t, c.code, code, "the exit code for %s: %s", c.bundle, errs)
		assert.Contains(t, strings.Join(strings.Fields(out), " "), c.named, "the verdict on %s", c.bundle)

		left, err := filepath.Glob(dir + "/*/*")
		require.NoError(t, err)
		if c.code == 61 {
			assert.Empty(t, left, "files of a sample that is not the draw")
		} else {
			assert.Contains(t, left, dir+"/files/index.html", "files of %s", c.bundle)
		}
	}
}

func TestPageVerifiesAndShowsASample(t *testing.T) {
	testtier.Full(t)
	page, tab := buildPage(t), tabtest.Open(t)
	for _, c := range sampleCases(t) {
		tab.Go(page)
		tab.Click("#more summary")
		tab.Choose("#bundle", "sample.ekab", read(t, sampleVectors, c.bundle+".ekab"))
		tab.Choose("#trust", "policy", read(t, sampleVectors, "policy"))
		tab.Choose("#secret", "secret", read(t, sampleVectors, "secret"))
		tab.Choose("#sample-request", "request", []byte(c.request))
		tab.Run(keepDownloads)
		tab.Click("#verify")
		tab.See("#save-verdict")
		tab.Run(`saved(document.querySelector("#save-verdict")).then((text) => { window.verdict = text })`)
		tab.Until(`Boolean(window.verdict)`)
		var verdict struct{ Code int }
		require.NoError(t, json.Unmarshal([]byte(tabtest.Ask[string](tab, `verdict`)), &verdict))
		assert.Equal(t, c.code, verdict.Code, "the code for %s", c.bundle)
		assert.Contains(t, tabtest.Ask[string](tab, `document.querySelector("#facts").textContent`), c.named, "the verdict on %s", c.bundle)
		if c.code == 0 {
			assert.Contains(t, tabtest.Ask[string](tab, `document.querySelector("#report").textContent`), "<b>K-", "a reference, as text")
			tab.Run(`window.picture = [...document.images].at(-1); picture.scrollIntoView()`)
			tab.Until(`picture.naturalWidth === 30`)
			tab.Shot("sample")
		}
	}
}
