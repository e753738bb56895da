using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;

namespace Gossip.Simulation;

/// <summary>
/// A bug put in on purpose, from outside: around a machine, or in what its disk answers. A
/// simulator that does not find it is worth nothing.
/// </summary>
internal class Mutation
{
    public static readonly Mutation None = new();

    public static IReadOnlyDictionary<string, Mutation> All { get; } =
        new SortedDictionary<string, Mutation>(StringComparer.Ordinal)
        {
            ["possession-before-commit"] = new PossessionBeforeCommit(),
            ["clock-from-peer"] = new ClockFromPeer(),
            ["arrival-closure"] = new ArrivalClosure(),
            ["reused-number"] = new ReusedNumber(),
            ["nothing-is-void"] = new NothingIsVoid(),
            ["snapshot-over-gap"] = new SnapshotOverGap(),
            ["withdrawn-snapshot-dropped"] = new WithdrawnSnapshotDropped(),
            ["silent-hung-handler"] = new SilentStall(StallCause.Held),
            ["silent-retries"] = new SilentStall(StallCause.Retried),
            ["silent-unassigned"] = new SilentStall(StallCause.Unassigned),
            ["silent-missing"] = new SilentStall(StallCause.MessagesMissing),
            ["silent-conditions"] = new SilentConditions(),
            ["unfit-workers"] = new UnfitWorkers(),
            ["unconfirmed-logs"] = new UnconfirmedLogs(),
            ["unwitnessed-clock"] = new UnwitnessedClock(),
            ["unnoticed-pause"] = new UnnoticedPause(),
            ["unmarked-early-push"] = new UnmarkedEarlyPush(),
        };

    /// <summary>The scenario that must find it.</summary>
    public virtual string Scenario => "faults";

    /// <summary>The disk says that a batch is durable before it is.</summary>
    public virtual bool AnswersBeforeCommit => false;

    /// <summary>A store that finds itself restored goes on in the log it had.</summary>
    public virtual bool IgnoresRestore => false;

    internal virtual StallCause? HiddenStall => null;

    internal virtual bool HidesConditions => false;

    internal virtual bool KeepsConditionsFromGroups => false;

    public virtual IStateMachine Wrap(MachineId id, IStateMachine stateMachine) => stateMachine;

    /// <summary>Returns what the disk answers when a topic is loaded.</summary>
    internal virtual TopicRecord Load(TopicRecord stored) => stored;
}

/// <summary>Holdings advance when a batch is handed to the disk, not when it is durable.</summary>
internal sealed class PossessionBeforeCommit : Mutation
{
    public override bool AnswersBeforeCommit => true;
}

/// <summary>A restored store goes on numbering where the old copy ended.</summary>
internal sealed class ReusedNumber : Mutation
{
    public override bool IgnoresRestore => true;
}
