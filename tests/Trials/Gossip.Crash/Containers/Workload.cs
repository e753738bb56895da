namespace Gossip.Crash;

/// <summary>A manifest, and what the trial must know about the program in it.</summary>
/// <param name="Name">Selects it on the command line.</param>
/// <param name="Manifest">The Deployment or the StatefulSet.</param>
/// <param name="Api">Where the HTTP API listens, seen from inside the pod.</param>
internal sealed record Workload(string Name, Manifest Manifest, Uri Api)
{
    public const string Topic = "news";

    public static readonly string[] Names = ["deployment", "stateful-set", "application"];

    private static readonly Uri CommandApi = new("http://127.0.0.1:7780/");

    /// <summary>How many messages the clients publish in a second, at most.</summary>
    public int Rate { get; init; }

    public bool IsApplication => Name == "application";

    public bool HasDatabase => !Manifest.IsStateful;

    /// <summary>The topics that must each have every acknowledged message once.</summary>
    public string[] Topics => IsApplication ? [Topic, "receipts"] : [Topic];

    public static async Task<Workload> ReadAsync(string name)
    {
        var (file, api) = name switch
        {
            "deployment" => ("deploy/kubernetes-deployment.yaml", CommandApi),
            "stateful-set" => ("deploy/kubernetes.yaml", CommandApi),
            _ => ("tests/Trials/ContainerService/deployment.yaml",
                new("http://127.0.0.1:8080/gossip/")),
        };
        return new(name, await Manifest.ReadAsync(file), api);
    }
}
