namespace OrderService;

/// <summary>The settings of the application's own Akka cluster.</summary>
/// <param name="Instance">The name of this instance, which is also its role in the cluster.</param>
/// <param name="Host">The address of Akka.Remote.</param>
/// <param name="Port">The port of Akka.Remote.</param>
/// <param name="SeedNodes">The instances through which this one joins the cluster.</param>
public sealed record ClusterSettings(string Instance, string Host, int Port, string[] SeedNodes);
