namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Keeps the ids of what a worker's failed batches have published. A part of such a batch derives
/// other ids, so it borrows these for its equal outputs, which are then not repeated. A batch with
/// any other input borrows nothing, because its output may have another cause. Thread-safe.
/// </summary>
internal sealed class FailedBatchOutputs
{
    /// <summary>
    /// The inputs and ids that are kept beside the newest batch, in about 2 MB. Forgetting a batch
    /// only repeats its outputs.
    /// </summary>
    private const int SizeMax = 20_000;

    private readonly Lock _gate = new();
    private readonly List<Batch> _batches = [];

    /// <summary>Begins an attempt. The result is not thread-safe.</summary>
    public Loan Begin(IEnumerable<ConsumedMessage> inputs, DerivedIds ids) =>
        new(this, new([.. inputs.Select(input => input.Place)]), ids);

    /// <summary>Gives out the ids of one attempt.</summary>
    internal sealed class Loan
    {
        private readonly FailedBatchOutputs _owner;
        private readonly Batch _own;
        private readonly DerivedIds _ids;
        private readonly List<Batch> _lenders;
        private readonly Dictionary<string, (Batch From, UInt128 Kind)> _used = [];

        public Loan(FailedBatchOutputs owner, Batch own, DerivedIds ids)
        {
            (_owner, _own, _ids) = (owner, own, ids);
            lock (owner._gate)
            {
                _lenders = owner._batches.FindAll(batch => batch.Inputs.IsSupersetOf(own.Inputs));
            }
        }

        /// <summary>Returns the id of the next output of a kind.</summary>
        public string Next(UInt128 kind)
        {
            lock (_owner._gate)
            {
                foreach (var lender in _lenders)
                {
                    if (lender.Take(kind) is { } borrowed && _used.TryAdd(borrowed, (lender, kind)))
                    {
                        return borrowed;
                    }
                }
            }

            // A batch that runs again unchanged derives the ids that it has borrowed from itself.
            while (true)
            {
                if (_ids.Next(kind) is var id && _used.TryAdd(id, (_own, kind)))
                {
                    return id;
                }
            }
        }

        /// <summary>Gives back the borrowed ids after a failure, and lends the derived ones.
        /// </summary>
        public void Fail()
        {
            var batches = _owner._batches;
            lock (_owner._gate)
            {
                foreach (var (id, (from, kind)) in _used)
                {
                    from.Add(kind, id);
                }

                // A single message derives the same ids in each attempt.
                if (_own is { Inputs.Count: > 1, IdCount: > 0 })
                {
                    while (batches.Sum(batch => batch.Inputs.Count + batch.IdCount) > SizeMax)
                    {
                        batches.RemoveAt(0);
                    }

                    batches.Add(_own);
                }
            }
        }
    }

    /// <summary>The inputs of a failed batch, and the ids that no attempt has borrowed.</summary>
    internal sealed class Batch(HashSet<string> inputs)
    {
        private readonly Dictionary<UInt128, Queue<string>> _ids = [];

        public HashSet<string> Inputs => inputs;

        public int IdCount { get; private set; }

        public void Add(UInt128 kind, string id)
        {
            _ids.TryAdd(kind, []);
            _ids[kind].Enqueue(id);
            IdCount++;
        }

        public string? Take(UInt128 kind)
        {
            if (!_ids.TryGetValue(kind, out var ids))
            {
                return null;
            }

            if (ids.Count == 1)
            {
                _ids.Remove(kind);
            }

            IdCount--;
            return ids.Dequeue();
        }
    }
}
