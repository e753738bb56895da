namespace Gossip.Actors.Api.Packages;

/// <summary>
/// Work of a package that can run on another core while the node starts. It does not always run, so
/// the package must also work without it. Register it as an instance.
/// </summary>
/// <param name="Begin">Returns at once. The node waits for the task, which can refuse it.</param>
internal sealed record StartPreparation(Func<IServiceProvider, Task> Begin);
