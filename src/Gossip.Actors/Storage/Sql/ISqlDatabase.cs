namespace Gossip.Actors.Storage;

/// <summary>What differs between the databases under a <see cref="SqlStore"/>.</summary>
internal interface ISqlDatabase
{
    /// <summary>Where it is, for people.</summary>
    string Name { get; }

    /// <summary>
    /// Whether what is read after a commit of unknown outcome is durable, so that writing can go
    /// on.
    /// </summary>
    bool SurvivesUnknownOutcome { get; }

    SqlSession OpenReader();

    /// <summary>Translates the driver's errors into messages for who runs the node.</summary>
    Exception Map(Exception e);

    /// <summary>Whether an error concerns one batch alone, and leaves the transaction open.
    /// </summary>
    bool IsOfOneBatch(Exception e);

    /// <summary>Whether an error of a commit proves that nothing was written.</summary>
    bool IsKnownRollback(Exception e);
}
