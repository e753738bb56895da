namespace Gossip.NodeSimulation;

/// <summary>
/// Runs every node in its application's actor system, so that Akka.Hosting starts it and the
/// coordinated shutdown stops it. The load and the checks are those of the other features.
/// </summary>
internal sealed class AkkaHostingFeature : DeploymentFeature
{
    public const string FeatureName = "akka-hosting";

    public override string Name => FeatureName;
}
