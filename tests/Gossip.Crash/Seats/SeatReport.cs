namespace Gossip.Crash;

/// <summary>The result of a <see cref="SeatRun"/>.</summary>
internal sealed record SeatReport
{
    /// <summary>The number of faults of each kind after which all checks passed.</summary>
    public required Dictionary<string, int> Faults { get; init; }

    /// <summary>The check that failed, and so ended the trial.</summary>
    public required string? Failure { get; init; }

    public required Totals Ledger { get; init; }

    public required int Starts { get; init; }

    /// <summary>The highest number of processes at one time, which bounds that of seats.</summary>
    public required int InstancesMax { get; init; }

    public required long SeatsMax { get; init; }

    public required long TablesMax { get; init; }

    /// <summary>The most peers that one instance has listed, connected or not.</summary>
    public required long PeersMax { get; init; }

    /// <summary>From the start of a process until its readiness check succeeds.</summary>
    public required ReplacementReport.Durations SecondsToReady { get; init; }

    /// <summary>The warnings and errors that the instances have logged, by wording.</summary>
    public required Dictionary<string, long> Warnings { get; init; }

    public bool IsFaultless => Failure is null
        && Ledger is { Acknowledged: > 0, Unhandled: 0, CanceledButPublished: 0 };

    /// <summary>The counts of a <see cref="SeatLedger"/>.</summary>
    internal sealed record Totals
    {
        /// <summary>Messages that were acknowledged, and that nobody tried to cancel.</summary>
        public required int Acknowledged { get; init; }

        /// <summary>Those of them that had a delay.</summary>
        public required int Delayed { get; init; }

        /// <summary>After a failure, this includes the messages that were not due yet.</summary>
        public required int Unhandled { get; init; }

        /// <summary>Second runs of a message, which at-least-once delivery allows.</summary>
        public required int Repeated { get; init; }

        public required int HandlerFailures { get; init; }

        public required int Canceled { get; init; }

        public required int CanceledButPublished { get; init; }

        /// <summary>Cancellations without <see cref="SeatLedger.CancellationLead"/>.</summary>
        public required int CanceledLate { get; init; }

        public required int CanceledLateAndPublished { get; init; }

        /// <summary>Acknowledged writes of latest values.</summary>
        public required int Values { get; init; }

        /// <summary>The calls that promised nothing, by their error.</summary>
        public required SortedDictionary<string, long> FailedCalls { get; init; }
    }
}
