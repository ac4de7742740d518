package wording

import (
	"fmt"
	"strings"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/challenge"
)

// Challenge describes each try at the challenge for staff.
func Challenge(tries []measurement.ChallengeTry) (all []Fact) {
	for i, t := range tries {
		text := Sentence(t.Result)
		if len(t.Findings) > 0 {
			text = Sentence(t.Result + ": " + joinLabels(challengeFindings(), t.Findings, "; "))
		}
		if len(t.Steps) > 0 {
			text += " Steps: " + joinLabels(challengeSteps(), t.Steps, ", ") + "."
		}
		if t.NoFlash {
			text += " The customer declined flashing colours."
		}
		all = append(all, Fact{fmt.Sprintf("Try %d, %s", i+1, t.StartedAt.UTC().Format("2006-01-02 15:04:05 UTC")), text})
	}
	return all
}

// ChallengeFrame says what a frame of the challenge shows. n counts the frame slots from 0.
func ChallengeFrame(tries []measurement.ChallengeTry, n int) string {
	var steps []string
	for _, t := range tries { // the frames are of the last try that got any
		if len(t.Steps) > 0 {
			steps = t.Steps
		}
	}
	switch {
	case n == 0:
		return "facing the camera"
	case n <= len(steps):
		return lookup(challengeSteps(), steps[n-1])
	}
	return ""
}

func joinLabels(labels []Label, codes []string, separator string) string {
	texts := make([]string, len(codes))
	for i, code := range codes {
		texts[i] = lookup(labels, code)
	}
	return strings.Join(texts, separator)
}

func challengeSteps() []Label {
	return []Label{{string(challenge.TurnLeft), "turn left"}, {string(challenge.TurnRight), "turn right"}, {string(challenge.LookUp), "look up"},
		{string(challenge.ComeCloser), "come closer"}, {string(challenge.Colours), "colours"}}
}

func challengeFindings() []Label {
	return []Label{
		{string(challenge.FaceLost), "the face was often not visible"},
		{string(challenge.SeveralPeople), "several people were in the picture"},
		{string(challenge.FramesMistimed), "the frames did not cover a step evenly"},
		{string(challenge.NoMovement), "the head did not move far enough"},
		{string(challenge.Unclear), "the frames were not clear enough to be measured"},
		{string(challenge.WrongMovement), "a movement was not the one asked for"},
		{string(challenge.Flat), "the face turned like a flat picture"},
		{string(challenge.PersonChanged), "the person changed"},
		{string(challenge.FramesRepeated), "frames were repeated"},
		{string(challenge.NotLive), "the frames look like a print or a screen"},
		{string(challenge.LivenessDoubtful), "the model pack starter could not confirm a live face, as with many honest customers"},
		// Only stored tries have the next three.
		{"not_the_selfie", "the first frame shows another person than the others"},
		{"wrong_colours", "the face reflected other colours than were shown"},
		{"frames_reordered", "frames were out of order"},
		{measurement.FindingEarly, "frames arrived before they can have been recorded"},
		{measurement.FindingLate, "a step arrived too late"},
		{measurement.FindingModelsChanged, "the models were replaced meanwhile"},
		{measurement.FindingLinkReplaced, "it was passed, but with a link that was then replaced"},
	}
}

// ChallengeFindings says in a sentence what was found in a try, or returns "" if nothing was.
func ChallengeFindings(t measurement.ChallengeTry) string {
	if len(t.Findings) == 0 {
		return ""
	}
	return Sentence(joinLabels(challengeFindings(), t.Findings, "; "))
}

// ChallengeSteps lists the steps of a try that were answered.
func ChallengeSteps(t measurement.ChallengeTry) string {
	return joinLabels(challengeSteps(), t.Steps, ", ")
}
