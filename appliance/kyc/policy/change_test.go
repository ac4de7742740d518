package policy

// releasedSettings lists the members that release 0.3.0 can read.
const releasedSettings = `format thresholds thresholds.match_fmr thresholds.other_person_fmr thresholds.search_fpir thresholds.attack_apcer
	documents documents.type documents.issuers review review.minutes review.reasons review.reasons.priority review.reasons.second_person
	screening screening.unavailable_after_days screening.required screening.without screening.alert_rate screening.pep_alert_rate
	webhooks webhooks.url webhooks.events changes changes.second_person branding branding.name branding.colour branding.texts`
