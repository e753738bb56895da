using Gossip.Actors;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation.SignalR;

/// <summary>Makes the application's calls to the hub, and checks their results.</summary>
internal sealed class HubCaller(Feature feature)
{
    /// <summary>The instance timeout, and the time in which an instance notices its end.</summary>
    private static readonly TimeSpan CallTimeMax = TimeSpan.FromSeconds(35);

    /// <summary>A join of a local connection waits for a second.</summary>
    private static readonly TimeSpan LocalCallTimeMax = TimeSpan.FromSeconds(1.5);

    private static readonly Situation Unreachable =
        new("signalr: a call could not reach an open connection");

    /// <summary>It exceeds a message of the topic, so it travels in parts.</summary>
    public static string Padding { get; } = string.Join(' ', Enumerable.Range(0, 50_000));

    /// <summary>The number of a message is its index.</summary>
    public List<Broadcast> Broadcasts { get; } = [];

    private World World => feature.World;

    public async Task SendAsync(Instance instance, Command step, IReadOnlyList<Connection> named)
    {
        var message = new Broadcast(Broadcasts.Count, instance, World.Now)
        {
            Connections = step.Has("except") ? [] : named,
            Excepted = step.Has("except") ? named : [],
            Users = step.Has("user") && !step.Has("except") ? step.List("user") : [],
            Groups = step.Has("group") ? step.List("group") : [],
        };
        Broadcasts.Add(message);
        var audience = message.SelectAudience(HubOf(instance).Clients);
        var padding = step.Has("large") ? Padding : "";
        var error = await Calls.TryAsync(
            () => audience.SendAsync(ChatHub.Receive, message.Number, padding));
        message.IsAcknowledged = error is null;
        instance.Note($"sent {message}: {error.Result()}");
        if (error is not null)
        {
            CheckFailure(step, message.SentAt, error, ~FaultKinds.Clock);
        }
    }

    public async Task CallAsync(Instance instance, Command step, Connection connection)
    {
        var call = new ConnectionCall(step, instance, World.Now);
        connection.Calls.Add(call);
        var isLocal = instance == connection.Instance && connection.IsOpenSince(call.At);
        var isGone = connection.ClosedAt + LocalCallTimeMax < call.At;
        try
        {
            await StartCall(HubOf(instance), step, connection.Id);

            // The connection of an instance that nobody has heard of seems not to exist.
            var mayBeUnknown = step.Verb == "leave" && instance != connection.Instance
                && (World.Accidents.MayHaveHidden(connection.Instance, call.At)
                    || MayBeForgotten(connection.Instance, call.At));
            call.SucceededAt = mayBeUnknown ? null : World.Now;
            instance.Note($"{step.Verb} of {connection}: ok");
            if (isGone && step.Verb != "leave")
            {
                feature.Fail("closed-but-found", $"'{step}' has succeeded for {connection}.");
            }
        }
        catch (Exception e) when (e is IOException or HubException or GossipException)
        {
            instance.Note($"{step.Verb} of {connection}: {e.Message}");
            World.Ledger.Count(Unreachable, connection.IsOpenSince(call.At));
            if (connection.IsOpenSince(call.At) || (isGone && step.Verb == "leave"
                && World.Accidents.All.Count == 0))
            {
                CheckFailure(step, call.At, e, isLocal ? FaultKinds.None : ~FaultKinds.Clock);
            }
        }

        call.HasEnded = true;
        CheckDuration(call, isLocal);
    }

    private static IHubContext<ChatHub> HubOf(Instance instance) =>
        instance.Services.GetRequiredService<IHubContext<ChatHub>>();

    /// <summary>
    /// Whether all that knew an instance have just lost their disks. Only a clone is affected,
    /// because the others have a bootstrap address.
    /// </summary>
    private bool MayBeForgotten(Instance instance, TimeSpan at) =>
        instance.Machine != instance.Machine.Original
        && World.Accidents.Disturb(FaultKinds.DiskLoss, at, at)
        && World.Story.Members.Select(World.GetMachine).All(
            member => World.Accidents.Include(FaultKinds.DiskLoss, member, instance.CreatedAt));

    private Task StartCall(IHubContext<ChatHub> hub, Command step, string id) => step.Verb switch
    {
        "join" => hub.Groups.AddToGroupAsync(id, step.Text("group")),
        "leave" => hub.Groups.RemoveFromGroupAsync(id, step.Text("group")),
        "invoke" => InvokeAsync(hub, id, step.Has("refused")),
        _ => throw step.Unknown(),
    };

    private async Task InvokeAsync(IHubContext<ChatHub> hub, string id, bool isRefused)
    {
        var method = isRefused ? ChatHub.Refuse : ChatHub.Identify;
        try
        {
            var answer = await hub.Clients.Client(id)
                .InvokeAsync<string>(method, CancellationToken.None);
            if (answer != id || isRefused)
            {
                feature.Fail("wrong-result", $"'{method}' at {id} has the result '{answer}'.");
            }
        }
        catch (HubException e) when (isRefused && e.Message == id)
        {
            // The caller has got the client's own error.
        }
    }

    /// <summary>A call waits for the start of the backplane, which needs the disk.</summary>
    private void CheckDuration(ConnectionCall call, bool isLocal)
    {
        var duration = World.Now - call.At;
        if (duration > (isLocal ? LocalCallTimeMax : CallTimeMax)
            && (isLocal || call.Step.Verb != "invoke")
            && !World.Accidents.Include(FaultKinds.Hindrance, call.Caller.Machine, call.At))
        {
            feature.Fail("ended-late", $"'{call.Step}' has taken {duration}.");
        }
    }

    private void CheckFailure(Command step, TimeSpan began, Exception error, FaultKinds causes)
    {
        if (!World.Accidents.Disturb(causes, began, World.Now))
        {
            feature.Fail("failed-without-cause", $"'{step}' has failed: {error.Message}");
        }
    }
}
