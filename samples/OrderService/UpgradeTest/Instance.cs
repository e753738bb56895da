using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Xunit;

namespace OrderService.UpgradeTest;

/// <summary>An instance of the service. Its data outlives its processes.</summary>
internal sealed class Instance : IDisposable
{
    public const string Version1 = "OrderService.Version1";
    public const string Version2 = "OrderService";

    /// <summary>Ports below those of outbound connections stay free during a restart.</summary>
    private static int _lastPort = RandomNumberGenerator.GetInt32(20_000, 30_000);

    private readonly int _gossipPort = FreePort();
    private int _clusterPort = FreePort();
    private Process? _process;

    public Instance(string name, string root)
    {
        Name = name;
        Folder = Directory.CreateDirectory(Path.Combine(root, name)).FullName;
        Http = new() { BaseAddress = new($"http://127.0.0.1:{FreePort()}") };
    }

    public string Name { get; }

    public string Folder { get; }

    public HttpClient Http { get; }

    /// <summary>The connection string for the node; null if it uses its own folder.</summary>
    public string? SharedDatabase { get; init; }

    public ConcurrentQueue<string> Log { get; } = [];

    /// <summary>Starts a process that joins the Akka cluster through the given instance.</summary>
    public void Start(string version, Instance seed, IEnumerable<Instance> peers)
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        var program = Path.Combine(output.FullName, "../..", version, output.Name, "OrderService");
        var start = new ProcessStartInfo(program)
        {
            WorkingDirectory = Folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["Urls"] = $"{Http.BaseAddress}",
                ["Cluster__Instance"] = Name,
                ["Cluster__Port"] = $"{_clusterPort}",
                ["Gossip__Listen"] = $"127.0.0.1:{_gossipPort}",

                // The process that is killed must leave a snapshot and later messages behind.
                ["Gossip__Sizes__ActorSnapshotEvery"] = "10",

                // These processes run too briefly to gain from optimized code or from spinning.
                ["DOTNET_TieredPGO"] = "0",
                ["DOTNET_TC_CallCountThreshold"] = "2000",
                ["DOTNET_EnableWriteXorExecute"] = "0",
                ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
                ["DOTNET_gcServer"] = "0",
            },
        };
        if (SharedDatabase is not null)
        {
            start.Environment["DOTNET_ENVIRONMENT"] = "SharedDatabase";
            start.Environment["Gossip__SharedDatabase"] = SharedDatabase;
            start.Environment["Gossip__Listen"] = "127.0.0.1:0";
        }

        foreach (var (i, peer) in peers.Index())
        {
            start.Environment[$"Gossip__Bootstrap__{i}"] = $"127.0.0.1:{peer._gossipPort}";
            start.Environment[$"Cluster__SeedNodes__{i}"] =
                $"akka.tcp://shop@127.0.0.1:{seed._clusterPort}";
        }

        Log.Enqueue($"The test starts {version}.");
        _process?.Dispose();
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => Log.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => Log.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Sends SIGTERM, as a deployment does, and expects a clean shutdown.</summary>
    public async Task StopAsync()
    {
        using var signal = Process.Start("sh", ["-c", $"kill -TERM {_process!.Id}"]);
        await _process.WaitForExitAsync().WaitAsync(Wait.Limit);
        Assert.Equal(0, _process.ExitCode);
        ChangeClusterAddress();
    }

    /// <summary>Sends SIGKILL.</summary>
    public void Kill()
    {
        _process?.Kill();
        _process?.WaitForExit();
        ChangeClusterAddress();
    }

    public async Task<T> GetAsync<T>(string path) => (await Http.GetFromJsonAsync<T>(path))!;

    public Task WaitForHealthAsync(string expected) => Wait.UntilAsync(
        async () => Assert.Equal(expected, await Http.GetStringAsync("/health")));

    public Task WaitForLogAsync(string pattern) => Wait.UntilAsync(() =>
    {
        Assert.Contains(Log, line => Regex.IsMatch(line, pattern));
        return Task.CompletedTask;
    });

    public void Dispose()
    {
        Kill();
        _process?.Dispose();
        Http.Dispose();
    }

    /// <summary>
    /// Gives the next process another address in the Akka cluster, as a new container has. At the
    /// old one, it sometimes never hears a peer, even after a clean shutdown. Akka.Remote causes
    /// that by itself: see tests/Tools/upstream/akka-remote-deaf-after-restart.sh.
    /// </summary>
    private void ChangeClusterAddress() => _clusterPort = FreePort();

    private static int FreePort()
    {
        while (true)
        {
            using var listener = new TcpListener(IPAddress.Loopback, ++_lastPort);
            try
            {
                listener.Start();
                return _lastPort;
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                // Try the next port.
            }
        }
    }
}
