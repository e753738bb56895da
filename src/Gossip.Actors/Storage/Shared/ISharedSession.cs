namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// The connection through which one seat writes to the tables that all seats share. It has what
/// portable statements cannot express. Its statements must pass <see cref="SeatRows.Apply"/>.
/// </summary>
internal interface ISharedSession
{
    SharedSeat Seat { get; }

    /// <summary>Whether a reconnect has not found the last commit. Thread-safe.</summary>
    bool HasLostCommits { get; }

    /// <summary>Whether its connection is open, so that its transaction may still be.</summary>
    bool IsConnected { get; }

    /// <summary>
    /// Each later connection enters it before any other statement. What that throws ends the
    /// connection.
    /// </summary>
    SharedRun? ServerRun { set; }

    /// <summary>Returns a text that changes with every restart, failover and restore.</summary>
    string ReadRunMark();

    /// <summary>Reads the clock that dates appended entries, in Unix milliseconds.</summary>
    long ReadTime();

    /// <summary>
    /// Has the server end this transaction if the instance stalls in it. The work of
    /// <see cref="SqlSession.Transact"/> is then repeated.
    /// </summary>
    void LimitIdleTime();

    /// <summary>Takes a lock until the end of the transaction.</summary>
    void Lock(SharedLock kind, long topic);

    /// <summary>
    /// Merges entries into topics. Outside a transaction, this is one statement that commits, so
    /// that an instance which freezes holds no lock.
    /// </summary>
    /// <param name="appends">In the order of their topics' numbers, which avoids deadlocks.</param>
    /// <returns>A result for each; null if it was refused, and nothing of it is written.</returns>
    /// <exception cref="StoreException">It may say that the outcome is unknown.</exception>
    AppendResult?[] Append(IReadOnlyList<TopicAppend> appends);

    /// <inheritdoc cref="PostgresWriterSession.ConfirmAsync"/>
    Task ConfirmAsync(SqlWriter writer, CancellationToken stop);
}

/// <summary>A transaction takes its locks in this order.</summary>
internal enum SharedLock
{
    /// <summary>Lets one instance begin a run of the server. It is not of a topic.</summary>
    Run = 1,

    /// <summary>Lets one instance change which seats have which topics. It is not of a topic.
    /// </summary>
    Members = 2,

    /// <summary>Lets one instance delete or revise, while the others still append.</summary>
    Revision = 3,

    /// <summary>Lets one instance change the rows of a topic, its logs and its segments.</summary>
    Append = 4,
}

/// <param name="Id">The number of the seat.</param>
/// <param name="Did">Its key.</param>
/// <param name="Network">Its network.</param>
/// <param name="RegionOf">
/// Returns the region within which a topic is shared, which is empty if it is not limited to one,
/// or null if it is shared with nobody.
/// </param>
internal sealed record SharedSeat(
    long Id, Did Did, string Network, Func<TopicName, string?> RegionOf)
{
    public required string Application { get; init; }

    /// <summary>The region of its instance, which is empty if that has none.</summary>
    public string Region { get; init; } = "";

    /// <summary>The format that the seat records in <c>meta</c>.</summary>
    public int Format { get; init; }
}
