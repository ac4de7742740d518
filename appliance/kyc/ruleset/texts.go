package ruleset

// Texts maps each reason code to its text for staff, taken from the first rule with that code.
func (r *Rules) Texts() map[string]string {
	all := map[string]string{}
	say := func(code, text string) {
		if code != "" && all[code] == "" {
			all[code] = text
		}
	}
	for _, c := range r.rules {
		say(c.Reason, c.Text)
	}
	for _, b := range r.otherwise {
		say(b.Reason, b.Text)
	}
	say(HitReason, "a screening list could name this person")
	for _, e := range implicitReasons() {
		say(e.Reason, e.Text)
	}
	return all
}

// implicitReasons returns the reasons that need no rule.
func implicitReasons() []explanation {
	return []explanation{
		{Reason: PEPReason, Text: "possibly a politically exposed person", Escalate: true},
		{Reason: AdverseMediaReason, Text: "possibly named in adverse media", Escalate: true},
		{Reason: "connector.failed", Text: "a connector gave a negative answer"},
		{Reason: "connector.unavailable", Text: "a connector did not answer"},
		minorsPortraitReason(),
		irregularMRZReason(),
		{Reason: unprovenReason, Text: "a proof that the settings enable for this document is incomplete"},
	}
}

func unjudgedReason() explanation {
	return explanation{Reason: "unjudged", Text: "this rule could not be evaluated"}
}

func noScoreReason() explanation {
	return explanation{Reason: "score.unavailable", Text: "there are no measurements to calculate a score from"}
}
