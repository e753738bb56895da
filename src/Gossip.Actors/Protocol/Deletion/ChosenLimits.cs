namespace Gossip.Actors.Protocol.Deletion;

/// <summary>Who has chosen a limit for a single topic.</summary>
internal enum LimitSource
{
    /// <summary>An element of <c>retention.topics</c>.</summary>
    Setting,

    /// <summary>A library's declaration.</summary>
    Library,
}

/// <summary>A limit, where zero means none, and the name or pattern for which it was set.</summary>
internal readonly record struct ChosenLimit<T>(T Value, LimitSource Source, string Pattern)
    where T : struct;

/// <summary>
/// What <c>retention.topics</c> and a library's declaration set for one topic. A limit is null if
/// neither sets it.
/// </summary>
internal sealed record ChosenLimits(ChosenLimit<TimeSpan>? Keep, ChosenLimit<long>? Bytes)
{
    public static ChosenLimits None { get; } = new(null, null);

    /// <summary>
    /// Takes each limit from the most specific setting that has it, or from the last of several
    /// that are equally specific. The declaration counts only where no setting does.
    /// </summary>
    public static ChosenLimits Of(
        TopicName topic, IReadOnlyList<TopicLimits> settings, TopicLimits? declared,
        Func<TopicName, bool> belongsToHub)
    {
        if (settings.Count == 0 && declared is null)
        {
            return None;
        }

        var matching =
            from setting in settings
            let specificity = setting.SpecificityFor(topic, belongsToHub)
            where specificity is not null
            orderby specificity
            select setting;
        var chosen = declared is null ? None : None.With(declared, LimitSource.Library);
        return matching.Aggregate(chosen, (before, next) => before.With(next, LimitSource.Setting));
    }

    private ChosenLimits With(TopicLimits limits, LimitSource source) => new(
        limits.Keep is { } keep ? new(keep, source, limits.Topic) : Keep,
        limits.BytesMax is { } bytes ? new(bytes, source, limits.Topic) : Bytes);
}
