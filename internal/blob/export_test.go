package blob

// Unwrap returns the store of a bucket.
func Unwrap(b *Bucket) Store { return b.store }
