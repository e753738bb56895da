using System.ComponentModel;

namespace Gossip.Actors.Storage;

/// <summary>Reasons why a store fails.</summary>
public enum StoreFault
{
    Locked,
    ReadOnly,
    Full,
    Corrupt,
    Newer,
    Io,

    /// <summary>The caller is of an older generation, whose state machine was replaced.</summary>
    Superseded,
    Closed,

    /// <summary>Another topic has this name here.</summary>
    Named,
}

/// <summary>Place of a stored entry whose bytes have changed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DamagedEntry(TopicId Topic, Dot Dot);

/// <summary>
/// Failure of a store to read or write; the message says what, where and what to do. Nothing of the
/// batch is durable, unless <paramref name="outcomeUnknown"/>: then only a fresh load can tell.
/// </summary>
public sealed class StoreException(
    StoreFault fault, string message, bool outcomeUnknown = false, Exception? inner = null)
    : IOException(message, inner)
{
    public StoreFault Fault => fault;

    public bool OutcomeUnknown => outcomeUnknown;

    /// <summary>The entry that is damaged, where all else can be read; otherwise null.</summary>
    public DamagedEntry? Entry { get; init; }

    /// <summary>Whether the cause may pass by itself, so that a starting node waits.</summary>
    internal bool IsTransient { get; init; }

    /// <summary>Whether only new settings, a repair or a restart can end the failure.</summary>
    internal bool IsPermanent { get; init; }

    /// <summary>Whether a reader waits. A custom store says no more than the kind of fault.
    /// </summary>
    internal bool CanPass => !IsPermanent
        && fault is StoreFault.Io or StoreFault.Locked or StoreFault.Full or StoreFault.ReadOnly;

    internal static StoreException Newer(string store, long version, int known) => new(
        StoreFault.Newer,
        $"'{store}' has schema version {version} and was written by a newer version of Gossip. "
        + $"This version supports up to {known}. Upgrade Gossip, or use another store.");

    internal static StoreException Uncertain(string store, Exception cause) => new(
        StoreFault.Io,
        $"The last commit to '{store}' may not be durable ({cause.Message}). The node continues "
        + "when it can write again. Check the disk or the database server, and its log.",
        outcomeUnknown: true,
        cause);

    internal static StoreException Closed(string store) =>
        new(StoreFault.Closed, $"The store '{store}' is closed. Start the node again.");
}
