using System.Globalization;

namespace Gossip.Crash;

/// <summary>One container of a manifest, with an address of its own.</summary>
internal sealed class Pod(ContainerRig rig, Workload workload, string name)
{
    private static readonly HttpClient Kubelet = new(new SocketsHttpHandler { UseProxy = false });

    private readonly Manifest _manifest = workload.Manifest;
    private readonly string _address = rig.TakeAddress();
    private PodNetwork? _network;

    public string Name => name;

    /// <summary>Replaces the manifest's image.</summary>
    public string? Image { get; init; }

    /// <summary>Further options of <c>podman run</c>.</summary>
    public string[] Options { get; init; } = [];

    /// <summary>The client of the HTTP API, from the first start on.</summary>
    public HttpClient Api { get; private set; } = null!;

    /// <summary>The id of the container's first process, as this machine sees it.</summary>
    public string Process { get; private set; } = "";

    /// <summary>Whether the load is sent here.</summary>
    public bool IsServing { get; set; }

    /// <summary>The pods of a StatefulSet reuse their names.</summary>
    private string Container => $"{name}-{_address}";

    /// <summary>Starts the container, or starts it again with its address and volumes.</summary>
    public async Task StartAsync()
    {
        await (_network is null ? RunAsync() : Tool.RunAsync("podman", "start", Container));
        Process = await InspectAsync("Pid");
        _network = new(Process);
        Api = _network.CreateClient(workload.Api);
    }

    /// <summary>Starts a container that ends by itself, and returns its exit code.</summary>
    public async Task<int> RunToEndAsync()
    {
        await RunAsync();
        await rig.UntilAsync(async () => !await IsRunningAsync(), $"{name} is still running");
        return await ReadExitCodeAsync();
    }

    public Task SignalAsync(string signal) =>
        Tool.RunAsync("podman", "kill", $"--signal={signal}", Container);

    /// <summary>Sends SIGTERM, and SIGKILL after the grace period. Returns the exit code.</summary>
    public Task<int> TerminateAsync() =>
        EndAsync("stop", $"--time={_manifest.Pod.TerminationGracePeriodSeconds}");

    public Task KillAsync() => EndAsync("kill", "--signal=KILL");

    /// <summary>Deletes a container that has ended, and keeps its log.</summary>
    public async Task DeleteAsync()
    {
        await File.WriteAllTextAsync(rig.LogFileOf(Container), await ReadLogAsync());
        await Tool.RunAsync("podman", "rm", "--force", "--time=0", "--volumes", Container);
    }

    public async Task<string> ReadLogAsync()
    {
        var log = await Tool.TryAsync(["podman", "logs", "-t", Container], CancellationToken.None);
        return log.Output + log.Errors;
    }

    public async Task<bool> IsRunningAsync() => await InspectAsync("Running") == "true";

    /// <summary>Runs a probe once. It fails if it is not done in time.</summary>
    public async Task<bool> PassesAsync(Manifest.Probe probe, TimeSpan timeout)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(rig.Stop);
        limit.CancelAfter(timeout);
        try
        {
            if (probe.HttpGet is { } get)
            {
                var url = new Uri($"http://{_address}:{get.Port}{get.Path}");
                using var response = await Kubelet.GetAsync(url, limit.Token);
                return response.IsSuccessStatusCode;
            }

            string[] command = ["podman", "exec", Container, .. probe.Exec!.Command];
            var result = await Tool.TryAsync(command, limit.Token);
            return result.Code == 0;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            rig.Stop.ThrowIfCancellationRequested();
            return false;
        }
    }

    private async Task RunAsync()
    {
        var translated = await new PodTranslation(rig, _manifest, name).TranslateAsync();
        await Tool.RunAsync(
        [
            "podman", "run", "--detach", "--pull=never", $"--name={Container}",
            $"--network={rig.Network}", $"--ip={_address}", .. translated, .. Options,
            Image ?? _manifest.Container.Image,
        ]);
    }

    /// <summary>The load continues until the end, because endpoints are removed late.</summary>
    private async Task<int> EndAsync(string verb, string option)
    {
        await Tool.RunAsync("podman", verb, option, Container);
        await Tool.RunAsync("podman", "wait", Container);
        IsServing = false;
        Api.Dispose();
        _network!.Dispose();
        return await ReadExitCodeAsync();
    }

    private async Task<int> ReadExitCodeAsync() =>
        int.Parse(await InspectAsync("ExitCode"), CultureInfo.InvariantCulture);

    private Task<string> InspectAsync(string field) =>
        Tool.RunAsync("podman", "inspect", "--format={{.State." + field + "}}", Container);
}
