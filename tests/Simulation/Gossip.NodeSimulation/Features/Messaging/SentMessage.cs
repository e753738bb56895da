using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>What the publishers of a message know about it.</summary>
/// <param name="marker">The whole content of the message.</param>
/// <param name="step">The step of its first attempt.</param>
/// <param name="causes">What it must follow.</param>
internal sealed class SentMessage(string marker, Command step, IEnumerable<SentMessage> causes)
{
    private static readonly TimeSpan IdWindow = new GossipRetentionOptions().MessageIdWindow;

    public string Marker => marker;

    public Command Step => step;

    public string? Subject => step.Find("partition") is { } key ? $"part.{key}" : null;

    public IEnumerable<SentMessage> Causes => causes;

    public List<Attempt> Attempts { get; } = [];

    /// <summary>The first attempt that returned a receipt; null if none did.</summary>
    public Attempt? Acknowledged => Attempts.Find(attempt => attempt.Receipt is not null);

    /// <summary>The key that the first reader saw.</summary>
    public string? IdempotencyKey { get; set; }

    /// <summary>The disks from which a subscription has read it.</summary>
    public HashSet<StoreId> ReadFrom { get; } = [];

    public bool WasRetried => Attempts.Count > 1;

    /// <summary>A publish key counts only on one node, and an instance can change its seat.
    /// </summary>
    public bool WasRetriedByKeyElsewhere =>
        step.Has("key") && Attempts.DistinctBy(call => call.Instance.Store.Disk).Count() > 1;

    /// <summary>
    /// Whether a node believed a time that was a whole window of message ids ahead of that of an
    /// earlier attempt, which another process had made. It cannot tell that from a later reuse.
    /// </summary>
    public bool WasRetriedByLaterClock => Attempts.Exists(retry => Attempts.Exists(first =>
        first.At <= retry.At && first.Instance != retry.Instance
        && retry.ClockError - first.ClockError >= IdWindow));

    /// <summary>Whether the attempts were dated more than that window apart.</summary>
    public bool HasDistantTimes =>
        Attempts.Max(call => call.ClockError) - Attempts.Min(call => call.ClockError) >= IdWindow;

    public override string ToString() => marker;

    /// <summary>One call. It may have stored the message even if it has no receipt.</summary>
    public sealed class Attempt(Instance instance, TimeSpan at, int peers)
    {
        public Instance Instance => instance;

        public TimeSpan At => at;

        public int Peers => peers;

        /// <summary>The error of the time that the node trusted.</summary>
        public TimeSpan ClockError { get; } = ClockBelief.Read(instance).Error;

        public TimeSpan? ReturnedAt { get; set; }

        public PublishReceipt? Receipt { get; set; }
    }
}
