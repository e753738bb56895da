namespace Gossip.Actors.Node.Status;

/// <summary>Explains the limits of a topic to operators.</summary>
internal static class LimitReasons
{
    public static TopicLimitStatus Describe(TopicName topic, AppliedLimits? limits)
    {
        if (limits is null)
        {
            return new();
        }

        if (limits is { IsProtected: true, InMemory: null })
        {
            var reason = topic == SystemTopic.Trust ? "system topic" : "retention.protected";
            return new() { KeepReason = reason, BytesMaxReason = reason };
        }

        var (keep, bytes) = limits.Effective;
        var (ofNode, prefix) = limits.InMemory is null
            ? (limits.OfNode, "retention.")
            : (MemoryDefaultsIn(limits), "retention.memory-");
        var policyKeep = limits.InMemory is null
            ? limits.OfPolicy.Keep
            : MemoryLimits.RaiseToMinimum(limits.OfPolicy.Keep);
        return new()
        {
            Keep = keep > TimeSpan.Zero ? keep : null,
            KeepReason = ReasonFor(
                keep, policyKeep, ofNode.Keep, limits.Chosen.Keep, $"{prefix}keep"),
            BytesMax = bytes > 0 ? bytes : null,
            BytesMaxReason = ReasonFor(
                bytes, limits.OfPolicy.Bytes, ofNode.Bytes, limits.Chosen.Bytes,
                $"{prefix}topic-bytes-max"),
        };
    }

    /// <summary>Returns those limits of a memory topic that were not chosen for it.</summary>
    private static KeepBounds MemoryDefaultsIn(AppliedLimits limits) => new(
        limits.Chosen.Keep?.Value > TimeSpan.Zero ? default : limits.Effective.Keep,
        limits.Chosen.Bytes?.Value > 0 ? 0 : limits.Effective.Bytes);

    /// <summary>Of equal limits, the one that does not wait for peers decides.</summary>
    private static string ReasonFor<T>(
        T limit, T ofPolicy, T ofNode, ChosenLimit<T>? chosen, string nodeKey)
        where T : struct, IEquatable<T>
    {
        var isSet = !limit.Equals(default);
        return isSet && limit.Equals(ofPolicy) ? "policy"
            : isSet && limit.Equals(ofNode) ? nodeKey
            : chosen switch
            {
                { Source: LimitSource.Setting } setting => $"retention.topics: {setting.Pattern}",
                { Source: LimitSource.Library } => "library",
                _ => TopicLimitStatus.DefaultReason,
            };
    }
}
