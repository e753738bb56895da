namespace Gossip.Actors;

/// <summary>
/// A source of problems that was added to a node. Disposing of it removes the source and its
/// problems.
/// </summary>
public interface IProblemRegistration : IDisposable
{
    /// <summary>
    /// Asks the source now. Otherwise, the node asks every two seconds and whenever the list is
    /// read, so a shorter problem may not be logged.
    /// </summary>
    void Refresh();
}
