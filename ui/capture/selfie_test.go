package capture

import (
	"fmt"
	"net/http"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/face"
	"gatehouse/store/testtier"
)

func TestThePageIgnoresTheSameBystandersAsTheNode(t *testing.T) {
	script, err := os.ReadFile("script/framing.ts")
	require.NoError(t, err, "read the script")
	assert.Contains(t, string(script), fmt.Sprintf("const bystanderSize = %v;", face.BystanderSize), "the script must use face.BystanderSize")
}

// selfieInChallenge returns the view in which the script takes the selfie.
func selfieInChallenge() *View {
	v := fullView(Selfie)
	v.SelfieStartsChallenge, v.Links.Skip = true, "/skip"
	return v
}

func TestWaysAroundTheChallengeLeadToTheSelfiesOwnStep(t *testing.T) {
	testtier.Full(t)
	s := newSite(t)
	for _, path := range []string{"/upload", "/challenge", "/skip"} {
		s.HandleFunc("POST "+path, func(http.ResponseWriter, *http.Request) { t.Errorf("the page has posted to %s, want no request", path) })
	}
	b := s.open(t)
	const isAtOwnStep = `location.search === "?step=selfie"`
	for _, way := range []string{"#skip", "#choose", "#begin"} { // the site has no detector, so no picture is found good
		s.show(b, selfieInChallenge())
		b.See("[data-phase=intro]")
		s.view.Store(fullView(Selfie))
		b.Click(way)
		b.Until(isAtOwnStep)
	}

	s.show(b, selfieInChallenge())
	b.See("[data-phase=intro]")
	audit(t, b, "selfie-in-challenge")
	s.view.Store(fullView(Selfie))
	b.Run(`camera = "NotFoundError"; document.querySelector("#restart").click()`)
	b.Until(isAtOwnStep)
}
