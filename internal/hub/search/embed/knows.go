package embed

// Knows reports whether the model's vocabulary has the whole word. It has about twenty thousand English words with
// their usual forms, so this distinguishes rare words from typos.
func (s *Static) Knows(word string) bool {
	t := s.scratch.Get().(*tokenizer)
	defer s.scratch.Put(t)

	return len(t.tokens(word)) == 1
}
