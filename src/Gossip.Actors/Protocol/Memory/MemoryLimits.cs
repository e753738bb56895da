namespace Gossip.Actors.Protocol.Memory;

/// <summary>How long and how much this node keeps of a memory topic. Neither is ever zero.
/// </summary>
internal readonly record struct MemoryLimits(TimeSpan Keep, long BytesMax)
{
    /// <summary>With a shorter limit, entries would expire before they can be delivered.</summary>
    public static readonly TimeSpan KeepMin = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The time after which an idle author begins a new log. The minimum limits the number of logs
    /// that peers must remember if entries expire within seconds.
    /// </summary>
    public TimeSpan Period => Keep > TimeSpan.FromMinutes(1) ? Keep : TimeSpan.FromMinutes(1);

    /// <summary>How long the floor of an empty log is kept, so that it is not fetched again.
    /// </summary>
    public TimeSpan Remembered => 10 * Period;

    public static MemoryLimits Of(TopicState topic, GossipOptions options) =>
        Of(topic.Limits, topic.Permissions.Terms, options.Retention);

    /// <summary>A chosen limit replaces the default, and the policy can only lower it.</summary>
    public static MemoryLimits Of(
        ChosenLimits chosen, PolicyTerms? terms, GossipRetentionOptions defaults) => new(
        RaiseToMinimum(
            new(Choose(chosen.Keep?.Value.Ticks, defaults.MemoryKeep.Ticks, terms?.Keep.Ticks))),
        Choose(chosen.Bytes?.Value, defaults.MemoryTopicBytesMax, terms?.KeepBytes));

    /// <summary>Leaves zero as it is, because it means that no limit is set.</summary>
    public static TimeSpan RaiseToMinimum(TimeSpan keep) =>
        keep > TimeSpan.Zero && keep < KeepMin ? KeepMin : keep;

    private static long Choose(long? chosen, long standard, long? ofPolicy) => Math.Min(
        chosen > 0 ? chosen.Value : standard, ofPolicy > 0 ? ofPolicy.Value : long.MaxValue);
}
