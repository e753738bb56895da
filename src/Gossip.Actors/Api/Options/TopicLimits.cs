using System.ComponentModel;

namespace Gossip.Actors;

/// <summary>
/// How long and how much this node keeps of a topic. These limits never delete an entry of this
/// node from a durable topic before a peer holds it.
/// </summary>
/// <param name="Topic">
/// The name of a topic. In <see cref="GossipRetentionOptions.Topics"/> it can also be a pattern,
/// such as <c>telemetry/*</c> for public topics or <c>site/*@hub</c> for owned ones.
/// </param>
[TypeConverter(typeof(TopicLimitsSetting.Converter))]
public sealed record TopicLimits(string Topic)
{
    /// <summary>
    /// The longest age of an entry. Zero means no limit, and null leaves it to a less specific
    /// setting.
    /// </summary>
    public TimeSpan? Keep { get; init; }

    /// <summary>
    /// The quota for the entries of each matching topic. Zero means no limit, and null leaves it to
    /// a less specific setting.
    /// </summary>
    public long? BytesMax { get; init; }

    /// <summary>Explains why a value is out of range; null if none is.</summary>
    internal string? RangeRefusal => (Keep, BytesMax) switch
    {
        (null, null) => "Set keep, bytes-max or both.",
        ({ } keep, _) when keep < TimeSpan.Zero || keep.TotalMilliseconds > EntryAge.Max =>
            "The value of keep must be from 0 to 36500 days.",
        (_, < 0 or > GossipRetentionOptions.BytesMost) =>
            "The value of bytes-max must be from 0 to 1 PiB.",
        _ => null,
    };

    /// <summary>Explains why this is not a valid setting; null if it is.</summary>
    internal string? Refusal()
    {
        try
        {
            _ = PatternWith(_ => false);
            return RangeRefusal;
        }
        catch (ArgumentException e)
        {
            return e.Message;
        }
    }

    /// <inheritdoc cref="TopicPattern.SpecificityFor"/>
    internal int? SpecificityFor(TopicName topic, Func<TopicName, bool> belongsToHub) =>
        PatternWith(belongsToHub).SpecificityFor(topic);

    /// <exception cref="ArgumentException">The text is neither a name nor a pattern.</exception>
    private TopicPattern PatternWith(Func<TopicName, bool> belongsToHub) =>
        TopicPattern.ParseWithPublic(
            TopicRef.TryParse(Topic ?? "", out var named, out _) ? named.Name.Value : Topic ?? "",
            belongsToHub);
}
