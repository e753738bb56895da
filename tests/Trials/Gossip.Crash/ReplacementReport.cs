namespace Gossip.Crash;

/// <summary>The result of a <see cref="ReplacementRun"/>.</summary>
internal sealed record ReplacementReport(int Replacements, int Megabytes)
{
    public required int Acknowledged { get; init; }

    /// <summary>The messages that were acknowledged while nodes were being replaced.</summary>
    public required int AcknowledgedUnderLoad { get; init; }

    /// <summary>Acknowledged messages that one of the last three nodes does not deliver.</summary>
    public required int Lost { get; init; }

    public required int Unhandled { get; init; }

    /// <summary>Second runs of a message, which at-least-once delivery allows.</summary>
    public required int Repeated { get; init; }

    /// <summary>Nodes that were taken as ready without all that was acknowledged before them.
    /// </summary>
    public required int ReadyTooEarly { get; init; }

    /// <summary>The number of times that a new node was checked, and was still catching up.
    /// </summary>
    public required int ChecksWhileCatchingUp { get; init; }

    /// <summary>Those of the checks in which the node held buckets.</summary>
    public required int HeldBucketsWhileCatchingUp { get; init; }

    /// <summary>From the start of a process until <c>/readyz</c> succeeds.</summary>
    public required Durations SecondsToReady { get; init; }

    public required Durations SecondsToStop { get; init; }

    /// <inheritdoc cref="ReplacementLoad.PublishTimes"/>
    public required Durations SecondsToAcknowledge { get; init; }

    /// <inheritdoc cref="ReplacementLoad.Waits"/>
    public required Durations SecondsUntilHandled { get; init; }

    public bool IsFaultless => AcknowledgedUnderLoad > 0 && Lost == 0 && Unhandled == 0
        && ReadyTooEarly == 0 && HeldBucketsWhileCatchingUp == 0;

    internal sealed record Durations(double Median, double Longest)
    {
        public static Durations Of(IEnumerable<TimeSpan> times)
        {
            var seconds = times.Select(time => Math.Round(time.TotalSeconds, 4))
                .DefaultIfEmpty().Order().ToArray();
            return new(seconds[seconds.Length / 2], seconds[^1]);
        }
    }
}
