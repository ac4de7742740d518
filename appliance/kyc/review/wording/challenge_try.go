package wording

import "gatehouse/appliance/kyc/verification/measurement"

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
