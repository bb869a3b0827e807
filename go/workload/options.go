package workload

// Interfaces and helpers that a participant needs only if its scenario sets certain options.

import "context"

type nameKey struct{}

// Name returns the queue, lock or topic that a call of Enqueue, Work, Acquire, Publish or Subscribe is for. It is ""
// unless the scenario has the option names.
func Name(ctx context.Context) string {
	name, _ := ctx.Value(nameKey{}).(string)
	return name
}

// named returns ctx with the call's argument i attached as the value of Name, if the call has that argument.
func (c call) named(ctx context.Context, i int) context.Context {
	if i >= len(c.Args) {
		return ctx
	}
	return context.WithValue(ctx, nameKey{}, c.text(i))
}

// An ItemUpdater has the methods that a Replica also needs if the scenario sets the option hasItemUpdates.
type ItemUpdater interface {
	Remover
	// UpdateItem sets one field of an item's record, and keeps the others. It does nothing if the item is gone.
	UpdateItem(ctx context.Context, item, value string) error
	// ReadRecords returns the stored fields of every record, by its item.
	ReadRecords(ctx context.Context) (map[string]map[string]any, error)
}

// addItemUpdates exposes an ItemUpdater's methods. It ignores mismatched ones, which may serve another purpose.
func (s *server) addItemUpdates(participant Replica) {
	if p, ok := participant.(ItemUpdater); ok {
		s.functions["updateItem"] = func(c call) (any, error) { return nil, p.UpdateItem(c, c.text(0), c.text(1)) }
		s.functions["readRecords"] = func(c call) (any, error) {
			records, err := p.ReadRecords(c)
			if records == nil {
				return struct{}{}, err
			}
			return records, err
		}
	}
}
