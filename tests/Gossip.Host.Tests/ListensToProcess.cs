namespace Gossip.Host.Tests;

/// <summary>
/// Tests that export the telemetry of the whole process. They run alone, because an export adds
/// trace headers to the messages of every node, and reports its failures to every listener.
/// </summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class ListensToProcess
{
    public const string Name = "listens to the process";
}
