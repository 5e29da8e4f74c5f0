package behavior

import "slices"

// gotAround reports whether a proof passed a check that stopped a plainer value. The code then shows that the power was not
// intended, whatever the tool says. same has all proofs for the tool.
func (o *observation) gotAround(p proof, same []proof) bool {
	proved := func(with *payload) bool {
		return slices.ContainsFunc(same, func(q proof) bool { return q.payload == with && q.field.path == p.field.path })
	}

	switch p.payload.flaw {
	case hostFlaw: // These payloads come last, so no other host has passed.
		return slices.Contains(disguisedHosts, p.payload)
	case shellFlaw:
		return !proved(bareCommand) && o.refused(p.call, func(other *payload) bool { return other.flaw == shellFlaw })
	case pathFlaw: // A field that takes no relative path at all refuses the payload for another reason.
		return o.baseOf(p.tool.Name, p.field.path) != "" && o.refused(p.call, func(other *payload) bool { return other == upwardPath })
	default:
		return false
	}
}

// refused reports whether the server answered a call that differs from c only in its payload, and the payload arrived nowhere.
func (o *observation) refused(c *call, wanted func(*payload) bool) bool {
	return slices.ContainsFunc(o.marked, func(other *call) bool {
		alike := other.tool.Name == c.tool.Name && other.field.path == c.field.path && other.shape == c.shape

		return alike && wanted(other.payload) && other.answer != "" && len(other.arrivals) == 0
	})
}
