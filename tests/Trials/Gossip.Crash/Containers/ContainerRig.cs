using System.Diagnostics;
using System.Security.Cryptography;
using Gossip.Tests;
using Gossip.Tests.Storage;

namespace Gossip.Crash;

/// <summary>The network, the PostgreSQL server, the secrets and the volumes of one run.</summary>
internal sealed class ContainerRig(string name, CancellationToken stop) : IAsyncDisposable
{
    /// <summary>Only a run that fails waits this long.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    private readonly DirectoryInfo _volumes = Directory.CreateTempSubdirectory("gossip-volumes-");
    private readonly string _logs =
        Path.Combine(SourceTree.Root, "artifacts", "extended", "containers", name);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private string _subnet = "";
    private int _lastHost = 1;

    public string Network { get; } = $"gossip-{name}-{Environment.ProcessId}";

    public PostgresServer? Server { get; private set; }

    /// <summary>The secrets that the manifests tell users to create, by name and key.</summary>
    public Dictionary<string, Dictionary<string, string>> Secrets { get; } = new()
    {
        ["gossip"] = new() { ["member.secret"] = RandomNumberGenerator.GetHexString(44) },
    };

    public CancellationToken Stop => stop;

    public TimeSpan Elapsed => _clock.Elapsed;

    public async Task StartAsync(bool needsDatabase)
    {
        Directory.CreateDirectory(_logs);
        Array.ForEach(Directory.GetFiles(_logs), File.Delete);
        await Tool.RunAsync("podman", "network", "create", "--internal", Network);
        var gateway = await Tool.RunAsync(
            "podman", "network", "inspect", "--format={{(index .Subnets 0).Gateway}}", Network);
        _subnet = gateway[..gateway.LastIndexOf('.')];

        // The gateway's address, on which the server listens, exists only while a container runs.
        await Tool.RunAsync(
            "podman", "run", "--detach", "--pull=never", $"--network={Network}",
            $"--ip={TakeAddress()}", "debian:13-slim", "sleep", "infinity");
        if (needsDatabase)
        {
            Server = new() { Address = gateway };
            await Server.InitializeAsync();
            var database = $"Host={gateway};Database=postgres;Username=gossip";
            Secrets["gossip-database"] = new() { ["connection-string"] = database };
        }
    }

    /// <summary>Returns an address that no container has had.</summary>
    public string TakeAddress() => $"{_subnet}.{Interlocked.Increment(ref _lastHost)}";

    public string VolumesOf(string pod) => Path.Combine(_volumes.FullName, pod);

    public string LogFileOf(string container) => Path.Combine(_logs, $"{container}.log");

    public void Note(string text) => Console.Error.WriteLine($@"{Elapsed:mm\:ss} {name}: {text}");

    public Task PauseAsync(double seconds) =>
        Task.Delay(TimeSpan.FromSeconds(seconds), TimeProvider.System, stop);

    public async Task UntilAsync(Func<Task<bool>> isMet, string unmet)
    {
        var deadline = Elapsed + Deadline;
        while (!await isMet())
        {
            ContainerTrialException.ThrowUnless(Elapsed < deadline, $"After {Deadline}, {unmet}.");
            await PauseAsync(2);
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            // This also deletes the containers of the network.
            await Tool.RunAsync("podman", "network", "rm", "--force", "--time=0", Network);
        }
        finally
        {
            _volumes.Delete(recursive: true);
            await (Server?.DisposeAsync() ?? Task.CompletedTask);
        }
    }
}
