namespace Gossip.Actors.Storage.Sql;

/// <summary>What differs between the databases under a <see cref="SqlStore"/>.</summary>
internal interface ISqlDatabase
{
    /// <summary>More connections that read would only compete for the same disk and cores.
    /// </summary>
    const int DefaultReadersMax = 4;

    /// <summary>Where it is, for people.</summary>
    string Name { get; }

    /// <summary>With none, the writer's connection also reads.</summary>
    int ReadersMax => DefaultReadersMax;

    /// <summary>Why its server is known not to answer; null if it has none, or may answer.
    /// </summary>
    string? Fault => null;

    /// <summary>
    /// After a commit of unknown outcome, makes sure that all that can be read is durable. False
    /// while that fails: nothing may be written.
    /// </summary>
    bool TryRecover(SqlSession writer);

    SqlSession OpenReader();

    /// <summary>Runs work on another thread, because the database can block it.</summary>
    Task<T> RunAsync<T>(Func<T> work, CancellationToken stop) => Task.Run(work, stop);

    /// <summary>Translates the driver's errors into messages for who runs the node.</summary>
    Exception Map(Exception e);

    /// <summary>Whether an error concerns one batch alone, and leaves the transaction open.
    /// </summary>
    bool IsOfOneBatch(Exception e);

    /// <summary>Whether an error of a commit proves that nothing was written.</summary>
    bool IsKnownRollback(Exception e);
}
