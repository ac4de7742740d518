package capture_test

import (
	"math"
	"slices"
	"testing"

	"gatehouse/store/testtier"
	"gatehouse/ui/browser"
)

// isStrict reports whether the machine is left to these tests, as in 'make chaos'. A challenge depends on real time, so
// only then must the simulated customer pass it. Otherwise the tests assert what holds at any speed.
func isStrict() bool { return testtier.IsChaos() }

func TestJourney(t *testing.T) {
	testtier.Sequential(t)
	checkJourney(t, device{browser.Chromium, true})
}

func TestJourneyOnOtherDevices(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	devices := []device{{browser.Firefox, false}, {browser.Chromium, false}, {browser.Firefox, true}}
	for _, d := range devices[:testtier.Sweep(1, len(devices))] {
		t.Run(d.String(), func(t *testing.T) { checkJourney(t, d) })
	}
}

// checkJourney takes a customer from the link to the end. On phones, the first answer to every step is lost.
func checkJourney(t *testing.T, d device) {
	c := newCustomer(t, d, map[bool]string{true: "losesAnswers: true"}[d.isPhone])
	states, usedButton := c.proceedTo("done")
	l, session := c.takeLog(), c.waitForDecision()
	t.Logf("pages %v, steps %v, %d colours, session %+v", states, l.Steps, len(l.Colours), session)
	checkSteps(t, l)
	checkColours(t, l)
	if session.State != "approved" && session.State != "review" {
		t.Errorf("the session is %s", session.State)
	}
	// The selfie's own step would be a second page in this state. A busy machine may need it, if the detector stays silent.
	tookOwnStep := states[slices.Index(states, "selfie")+1] == "selfie"
	if len(l.Selfies) == 0 || (isStrict() && tookOwnStep) {
		t.Errorf("the pages %v sent the selfies %v, want one from the start of the challenge", states, l.Selfies)
	}
	if isStrict() && (session.presence() != "challenge" || usedButton || len(l.Colours) == 0) {
		t.Errorf("presence is %q after %d colours, and the manual shutter was needed: %v", session.presence(), len(l.Colours), usedButton)
	}
}

func TestJourneyWithoutFlashing(t *testing.T) {
	testtier.Chaos(t)
	c := newCustomer(t, device{browser.Chromium, true}, "")
	c.proceedTo("selfie")
	c.click("#no-flash")
	c.proceedTo("done")
	l := c.takeLog()
	checkSteps(t, l)
	if presence := c.waitForDecision().presence(); presence != "challenge" || len(l.Colours) > 0 {
		t.Errorf("presence is %q after %d colours", presence, len(l.Colours))
	}
}

// A customer who never moves uses up the tries, and goes to review.
func TestJourneyWithoutMoving(t *testing.T) {
	testtier.Chaos(t)
	c := newCustomer(t, device{browser.Chromium, false}, "isStill: true")
	c.proceedTo("done")
	checkSteps(t, c.takeLog())
	if s := c.waitForDecision(); s.State != "review" || s.presence() == "challenge" {
		t.Errorf("the session is %s with presence %q", s.State, s.presence())
	}
}

type session struct {
	State    string
	Decision struct {
		Assurance struct{ Presence string }
		Reasons   []struct{ Code string }
	}
}

func (s session) presence() string { return s.Decision.Assurance.Presence }

func (c *customer) waitForDecision() (s session) {
	c.t.Helper()
	c.branch.Decided(c.t, c.branch.Do(c.t, "GET", "/v1/sessions/"+c.session, nil)).JSON(c.t, &s)
	return s
}

// checkSteps checks that the server took every manifest: its nonce, its chain and its frames' hashes. A starved
// browser may never finish a step.
func checkSteps(t *testing.T, l cameraLog) {
	t.Helper()
	isRefused := func(status int) bool { return status != 200 && status != 429 && status != 503 }
	if isStrict() && !slices.Contains(l.Steps, 200) || slices.ContainsFunc(l.Steps, isRefused) {
		t.Errorf("the steps were answered with %v", l.Steps)
	}
}

// checkColours checks WCAG 2.3.1: no saturated red, and at most three flashes, which are six changes, in a second.
func checkColours(t *testing.T, l cameraLog) {
	t.Helper()
	light := func(v float64) float64 { return math.Pow((v/255+0.055)/1.055, 2.4) }
	for i, c := range l.Colours {
		if light(c.RGB[0]) >= 4*(light(c.RGB[1])+light(c.RGB[2])) {
			t.Errorf("%v is a saturated red", c.RGB)
		}
		if i >= 6 && c.MS-l.Colours[i-6].MS < 1000 {
			t.Errorf("the colours change too fast: %v", l.Colours[i-6:i+1])
		}
	}
}
