using System.Collections.Concurrent;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// The messages whose handlers are running on this node, including those of workers that have left.
/// The state machine knows only the batch that a handler was given. Thread-safe.
/// </summary>
internal sealed class RunningHandlers
{
    private readonly ConcurrentDictionary<Slot, LocalWorker> _slots = new();

    /// <summary>The ids of the messages of all workers.</summary>
    public IEnumerable<string> MessageIds =>
        _slots.Keys.Select(slot => slot.Delivery).OfType<GroupDelivery>().Select(LocalWorker.IdOf);

    public void Add(Slot slot, LocalWorker worker) => _slots[slot] = worker;

    public void Remove(Slot slot) => _slots.TryRemove(slot, out _);

    public IEnumerable<GroupDelivery> Of(LocalWorker? worker) => _slots
        .Where(slot => slot.Value == worker).Select(slot => slot.Key.Delivery)
        .OfType<GroupDelivery>().OrderBy(delivery => delivery.Token);

    /// <summary>Replaces the first message of a held batch with the one that is running.</summary>
    public GroupStall NameRunningMessage(LocalWorker? worker, GroupStall stall) => Of(worker)
        .Where(running => stall.Cause == StallCause.Held
            && Buckets.Has(stall.Buckets, running.Entry.BucketOf(running.Index)))
        .Select(running => stall with
        {
            Message = new(running.Entry.Entry.Id, running.Index),
            Label = MessageLabel.Of(running),
        })
        .FirstOrDefault(stall);

    /// <summary>Each handler loop has its own, so that the loops share no lock.</summary>
    internal sealed class Slot
    {
        private readonly Lock _gate = new();

        public GroupDelivery? Delivery
        {
            get
            {
                lock (_gate)
                {
                    return field;
                }
            }

            set
            {
                lock (_gate)
                {
                    field = value;
                }
            }
        }
    }
}
