using System.Net;
using Akka.Cluster;
using Gossip.Actors;
using Gossip.Actors.Features.TopicActors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Node.Frame.Stages;
using Gossip.Actors.Platform.Threading;
using Gossip.AspNetCore.Api;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using Gossip.Host.Platform;
using Gossip.Host.Server;

namespace Gossip.Host.Node;

/// <summary>
/// Runs a node in the foreground: starts it, prints its addresses, and stops it in order.
/// </summary>
internal static class NodeProcess
{
    private static readonly TimeSpan QuickStart = TimeSpan.FromSeconds(1);

    public static async Task<int> RunAsync(
        Settings settings, Terminal terminal, TimeProvider time, CancellationToken stop)
    {
        using var ignored = new IgnoredSignals();
        using var reload = settings.Mqtt.ReloadOnSighup ? new ReloadSignal() : null;
        StartupProfile.Begin(settings.Options.DataDirectory);
        var classes = new TopicActorLoader();
        TopicActorRegistration[] actors = [.. settings.Actors.Select(source =>
            new TopicActorRegistration(source.Topic, source.Name, classes.Find(source))
            {
                Traits = source.Type,
            })];
        using var logs = NodeLogs.Create(settings.IsJson, settings.LogLevel);
        using var telemetry = TelemetryExport.Start(
            settings.Collector, settings.Options.Times.StopPlan.Telemetry, logs, time);
        while (true)
        {
            var (code, api) = await RunAsync(
                settings, actors, logs, reload, telemetry, terminal, time, stop);
            if (code != ExitCode.Done || stop.IsCancellationRequested)
            {
                return code;
            }

            terminal.Note(settings.Options.HasSeat
                ? "This node has lost its seat in the database, so it is restarting."
                : "The Akka cluster removed this node while it was running, so the node is "
                    + "restarting.");
            settings = settings with { Api = api };
        }
    }

    /// <summary>Runs until stopped or removed from the cluster; returns the API address.</summary>
    private static async Task<(int Code, string Api)> RunAsync(
        Settings settings, TopicActorRegistration[] actors, ILoggerFactory logs,
        ReloadSignal? reload, TelemetryExport? telemetry, Terminal terminal, TimeProvider time,
        CancellationToken stop)
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var building = Task.Run(() => new ApiServer(settings, logs, time), CancellationToken.None);
        var starting = StartNodeAsync(settings, actors, logs, time, abandon.Token);
        await using var api = await StartApiAsync(building, starting, time, abandon);
        await using var node = await starting;
        api.Serve(node, settings.Options, time);
        var directory = settings.Options.DataDirectory;
        StartupProfile.End(directory);
        if (directory is not null)
        {
            ApiAddressFile.Write(directory, api.Address);
        }

        await using var mqtt = await MqttServer.StartAsync(node, settings, api, logs, time, stop);
        reload?.Received = mqtt?.StartReload;
        try
        {
            // A stop can arrive while the MQTT listener waits for peers.
            if (!stop.IsCancellationRequested)
            {
                Announce(settings, node, api.Address, mqtt?.Addresses ?? [], terminal);
            }
        }
        catch (CommandException e) when (e.Code == Terminal.Unwritable)
        {
            terminal.Note($"{e.Message} The node keeps running.");
        }

        var systemd = SystemdNotifier.OfProcess(terminal);
        systemd.Ready();
        await Task.WhenAny(stop.AsTask(), RemovedAsync(node, settings.Options));
        reload?.Received = null;
        if (stop.IsCancellationRequested)
        {
            systemd.Stopping();
        }

        telemetry?.SendMetrics();
        var ended = await StopAsync(node, api, time, mqtt);
        if (directory is not null)
        {
            ApiAddressFile.Delete(directory);
        }

        if (!ended)
        {
            // If the node itself has stopped, a request or the MQTT listener is still running.
            var stage = node.Lifecycle.StopAsync().IsCompleted
                ? StageWatch.NameOf(StopStage.Intake)
                : node.Lifecycle.StopStageName;

            // Exit at once: returning would wait for whatever still runs.
            Environment.Exit(terminal.Fail(new(ExitCode.Unfinished, "stop-timeout",
                $"The node stopped before it could shut down cleanly, in the stage '{stage}'. "
                + "Raise times.stop-timeout.")));
        }

        if (node.FileFault is { } fault)
        {
            throw CommandException.Failed("store-io", fault);
        }

        var port = new Uri(api.Address).Port;
        return (ExitCode.Done, $"{new IPEndPoint(settings.ApiEndPoint.Address, port)}");
    }

    /// <summary>
    /// Completes when the cluster has removed the running node: it must restart to join again.
    /// Without a data directory it would lose everything then, so it goes on as it is. A node
    /// that has lost its seat restarts to take another.
    /// </summary>
    private static Task RemovedAsync(GossipNode node, GossipOptions options)
    {
        if (node.Seats is { } seats)
        {
            return seats.Lost;
        }

        var removed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (options is { Cluster: true, DataDirectory: not null })
        {
            Cluster.Get(node.System).RegisterOnMemberRemoved(() => removed.TrySetResult());
        }

        return removed.Task;
    }

    private static async Task<GossipNode> StartNodeAsync(
        Settings settings, TopicActorRegistration[] actors, ILoggerFactory logs,
        TimeProvider time, CancellationToken stop)
    {
        GossipNode? node = null;
        try
        {
            node = await GossipNode.StartAsync(
                // Every role has a default directory, so a node is in memory only on request.
                LanDiscovery.Decide(settings.Options) with { AllowInMemory = true },
                new()
                {
                    IsSecretNew = SecretFile.Prepare(settings.Options, logs),
                    KeyPassphrase = settings.KeyPassphrase,
                    Akka = settings.Akka,
                    ActorTopics = [.. actors.Select(actor => actor.Topic.Value)],
                },
                logs, time, stop);
            foreach (var actor in actors)
            {
                await node.JoinAndAttachAsync(actor, stop);
            }

            foreach (var message in settings.RecurringMessages)
            {
                await RecurringMessageHosting.StartAsync(node, message.Declared, stop);
            }

            node.ReportAbsentActors();
            return node;
        }
        catch (Exception e)
        {
            await (node?.DisposeAsync() ?? default);
            if (e is GossipException refusal)
            {
                throw CommandException.AtStart(refusal);
            }

            throw;
        }
    }

    /// <summary>
    /// Starts the API once the node runs, or after a second while it still starts, so that health
    /// probes are answered. An early failure of the node is thrown first.
    /// </summary>
    private static async Task<ApiServer> StartApiAsync(
        Task<ApiServer> building, Task<GossipNode> starting, TimeProvider time,
        CancellationTokenSource abandon)
    {
        await Task.WhenAny(starting, Task.Delay(QuickStart, time, abandon.Token));
        if (starting.IsFaulted)
        {
            await DiscardAsync(building);
            await starting;
        }

        ApiServer? api = null;
        try
        {
            return api = await (await building).ListenAsync(abandon.Token);
        }
        catch (IOException e)
        {
            throw CommandException.Failed("api-address",
                $"{e.Message} Choose another address with --api 127.0.0.1:PORT (0 selects a free "
                + "port).");
        }
        finally
        {
            if (api is null)
            {
                await abandon.CancelAsync();
                await DiscardAsync(starting);
            }
        }
    }

    /// <summary>Waits for what is being made, and disposes it unless that failed.</summary>
    private static async Task DiscardAsync<T>(Task<T> making)
        where T : IAsyncDisposable
    {
        await ((Task)making).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (making.IsCompletedSuccessfully ? (await making).DisposeAsync() : default);
    }

    /// <summary>Says where the key and the messages are. A seat has neither in its directory.
    /// </summary>
    internal static string DescribeData(GossipOptions options) => options switch
    {
        { HasSeat: true } => "in the shared database",
        { DataDirectory: { } directory } => Path.GetFullPath(directory),
        _ => "in memory (lost when the node stops)",
    };

    private static void Announce(
        Settings settings, GossipNode node, string api, string[] mqtt, Terminal terminal)
    {
        var data = settings.Options.DataDirectory is { } directory
            ? Path.GetFullPath(directory)
            : null;
        string[] topics = [.. settings.Options.Topics
            .Where(topic => node.Find(topic.Name) is not null)
            .Select(topic => topic.Name.Value)];
        string[] actors = [.. settings.Actors.Select(actor => $"{actor.Topic}/{actor.Name}")];
        if (settings.IsJson)
        {
            terminal.Print(CommandJson.Text(new ReadyShape(
                "ready", node.Did.ToString(), node.Address, api, data, node.StoreDescription,
                settings.Options.Network, topics, actors, mqtt)));
            return;
        }

        string[] lines =
        [
            $"did      {node.Did}",
            $"listen   {node.Address ?? "none (outbound connections only)"}",
            $"network  {settings.Options.Network}",
            $"api      {api}",
            $"browser  {api}{DashboardPage.Path}",
            .. mqtt.Select(address => $"mqtt     {address}"),
            $"data     {DescribeData(settings.Options)}",
            $"store    {node.StoreDescription}",
            topics.Length == 0
                ? "topics   those in the store; to add one, run: gossip topics join NAME"
                : $"topics   {string.Join(", ", topics)}",
            .. settings.Actors.Select(actor =>
                $"actor    {actor.Topic}/{actor.Name}: {actor.Type}"),
            "ready    stop with Ctrl+C",
        ];
        terminal.Print(string.Join('\n', lines));
    }

    /// <summary>
    /// Stops the node, with the MQTT listener and the API as its intake. Returns false if the time
    /// has run out. A slow request delays the node only briefly, because it may have entries to
    /// hand over. The request is aborted when the node no longer waits for writes either.
    /// </summary>
    internal static async Task<bool> StopAsync(
        GossipNode node, ApiServer api, TimeProvider time, MqttServer? mqtt = null)
    {
        var plan = node.Lifecycle.Plan;
        using var deadline = new CancellationTokenSource(plan.Total, time);
        using var abort = new CancellationTokenSource(plan.HttpAbort, time);
        var requests = Task.CompletedTask;
        node.Lifecycle.OnStop(StopStage.Intake, async _ =>
        {
            await api.BeginStopAsync();

            // The listener saves its clients' sessions, so the node must still accept writes.
            await StopListenerAsync().WaitAsync(plan.Listener, time).IgnoreFailureAsync();
            node.BeginStop();
            requests = api.StopAsync(abort.Token);
            await requests.WaitAsync(plan.HttpWait, time).IgnoreFailureAsync();
        });
        try
        {
            await node.DisposeAsync().AsTask().WaitAsync(deadline.Token);
            await requests.WaitAsync(deadline.Token);
            await StopListenerAsync().WaitAsync(deadline.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }

        Task StopListenerAsync() => mqtt?.StopAsync() ?? Task.CompletedTask;
    }
}
