namespace Gossip.Simulation.Scenarios;

/// <summary>
/// What the seeds of <see cref="Agreement"/> must meet for a pass to mean something: operations
/// that were acknowledged or took effect, and the races between them.
/// </summary>
internal enum Occurrence
{
    Published,
    Commanded,
    Erased,
    Invited,
    CheckpointerNamed,
    DelegateAppointed,
    SuccessorAppointed,
    Revoked,
    TakenOver,
    RetentionSet,
    KeyRotated,
    Restored,
    RolledBack,
    Replaced,
    BroughtBack,
    Crashed,
    Partitioned,

    /// <summary>A successor took over, and the founder revoked it without knowing that.</summary>
    TakeOverRacedRevocation,
    TwoSuccessorsTookOver,

    /// <summary>An acknowledged change of policy lies past the end of its log.</summary>
    PolicyChangeCutOff,
    EntryWithdrawn,
    EntryDeliveredLate,
    EntryTrimmed,

    /// <summary>A member went on without entries that all its peers had trimmed.</summary>
    SlotsGivenUp,

    /// <summary>A restore removed the only copy of an acknowledged entry.</summary>
    OnlyCopyDestroyed,
    LogForked,

    /// <summary>A member holds an erased entry, and never held the entry that erased it.</summary>
    ErasureCameWithoutCarrier,
    ErasureCutOff,
    CheckpointWritten,
    TwoCheckpointers,
    CheckpointCutOff,
    EventTrimmed,

    /// <summary>A member has an event in its state that it never held.</summary>
    EventCameByCheckpoint,
    ClassAttachedLate,

    // Steps that an operator had to take at the end.
    MemberConfirmed,
    RotatedKeyInvited,
    DestroyedEntrySkipped,
    CheckpointAccepted,
    CheckpointerReplaced,
    MissingEventsSkipped,
}
