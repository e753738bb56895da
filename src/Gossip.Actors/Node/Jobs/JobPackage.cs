namespace Gossip.Actors.Node.Jobs;

/// <summary>What the job of a package has in place of the node's clock and reports.</summary>
/// <param name="Time">The clock for the job's waits, which an application can supply.</param>
/// <param name="Source">The source that lists the job's problem.</param>
/// <param name="Describe">Turns an exception into a problem with the package's code.</param>
/// <param name="LogFailure">Logs the start of the problem, if that has its own event.</param>
internal sealed record JobPackage(
    TimeProvider Time, IProblemRegistration Source, Func<Exception, NodeProblem> Describe,
    Action<Exception>? LogFailure);
