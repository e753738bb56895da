using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>Reports on the resources and settings with which a node starts, and releases them.
/// </summary>
internal sealed class ResourceSteps(NodeFrame frame, GossipSetup setup, DamagedEntries damaged)
{
    private ILogger Logger => frame.Node.Logger;

    public static void AddTo(NodeFrame frame, GossipSetup setup, DamagedEntries damaged)
    {
        var steps = new ResourceSteps(frame, setup, damaged);
        var replayed = setup.Options.LatestTopics.Select(topic => topic.Name.Value);
        replayed.Concat(setup.Parts.ActorTopics).ToList().ForEach(frame.Replayed.Add);
        frame.Lifecycle.OnStart(StartStage.Store, steps.ReportSettings);
        frame.Lifecycle.OnStart(StartStage.Store, steps.WatchResources);
        frame.Lifecycle.OnStart(StartStage.Intake, steps.LogStart);
        frame.Lifecycle.OnStop(StopStage.Close, steps.ReleaseAsync);
    }

    private static IEnumerable<NodeProblem> FindProblemsOf(LateListener late)
    {
        if (late.Fault is { } fault)
        {
            yield return new(
                NodeProblemCodes.NotListening,
                $"Peers cannot connect to {late.Address}. {fault}",
                "The node keeps trying, and listens as soon as the address is free.")
            {
                StartLevel = LogLevel.Error,
            };
        }
    }

    private void ReportSettings()
    {
        var options = setup.Options;
        (setup.Parts.StartLogger as DeferredLogger)?.Attach(Logger);
        setup.Resources.Report(
            Logger, new StoreObserver(Logger, damaged, frame.Router), frame.Node.Time);
        AccessLog.Report(Logger, options);
        StartRefusals.FindFlawedNames(options).ToList().ForEach(Logger.MistakeExcused);
        FleetSetupLog.ReportOptions(Logger, options);
        PostgresLog.ReportTls(Logger, options);
        if (options.DataDirectory is { } directory
            && frame.Storage.Features.Database?.WarningFor(directory) is { } warning)
        {
            Logger.OnNetworkFileSystem(warning);
        }

        PassiveConnections.ReportIfOff(frame.System, frame.Dialer, Logger);
    }

    private void WatchResources()
    {
        frame.Storage.Features.Reopen?.Invoke();
        if (setup.Resources.Listener is LateListener late)
        {
            frame.Problems.AddSource(() => FindProblemsOf(late)).Refresh();
        }
    }

    private void LogStart()
    {
        var self = setup.Self;
        var address = setup.Resources.Listener switch
        {
            null or LateListener => "no port",
            { Address: var bound } when bound != self.ListenAddress =>
                $"{bound} (advertised as {self.ListenAddress})",
            _ => self.ListenAddress,
        };
        Logger.NodeStarted(self.Did.ToString(), address, frame.Storage.Store.Description);
    }

    private async Task ReleaseAsync(NodeStop stop)
    {
        frame.Files.CheckAll();
        await setup.DisposeAsync().ConfigureAwait(false);
        if (frame.Files.Fault is not null)
        {
            stop.Shortfall = "with files missing or replaced";
        }
    }
}
