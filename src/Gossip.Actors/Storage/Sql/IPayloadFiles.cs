namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// Payload lists that a database keeps in files beside it; their rows hold no bytes. Changes belong
/// to the session's transaction. A log is named by the number of its row.
/// </summary>
internal interface IPayloadFiles
{
    /// <summary>Why <see cref="Reclaim"/> fails; null when it does not.</summary>
    string? Fault { get; }

    /// <summary>Writes an entry's payload list; false when it belongs into the row.</summary>
    bool TryAdd(long log, long seq, ReadOnlySpan<byte> payloadList);

    /// <summary>Reads the list of the entry with this number; empty when there is none.</summary>
    byte[] Read(long entry);

    /// <summary>Has an entry's list overwritten by <see cref="Reclaim"/>.</summary>
    void Erase(long log, long seq);

    /// <summary>Has the lists below a floor deleted by <see cref="Reclaim"/>.</summary>
    void Trim(long log, long floor);

    /// <summary>Notes that the transaction, or a part of it, is rolled back.</summary>
    void Abandon();

    /// <summary>
    /// Removes what no entry refers to, between transactions. False when that has to be tried
    /// again: somebody may still read it, or the disk fails.
    /// </summary>
    bool Reclaim();
}
