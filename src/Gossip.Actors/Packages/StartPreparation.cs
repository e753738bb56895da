namespace Gossip.Actors.Packages;

/// <summary>
/// Work of a package that can run on another core while the node starts. It only saves time, so the
/// package must also work without it. Register it as an instance.
/// </summary>
/// <param name="Begin">Begins the work, and returns at once.</param>
internal sealed record StartPreparation(Action<IServiceProvider> Begin);
