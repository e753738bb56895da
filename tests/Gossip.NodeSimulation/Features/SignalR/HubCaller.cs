using Gossip.Actors;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation.SignalR;

/// <summary>Makes the application's calls to the hub, and checks their results.</summary>
internal sealed class HubCaller(Feature feature)
{
    private static readonly Situation Unreachable =
        new("signalr: a call could not reach an open connection");

    /// <summary>The number of a message is its index.</summary>
    public List<Broadcast> Broadcasts { get; } = [];

    private World World => feature.World;

    public async Task SendAsync(Instance instance, Command step, Connection? connection = null)
    {
        var message = new Broadcast(Broadcasts.Count, instance, World.Now)
        {
            Connection = connection,
            User = step.Find("user"),
            Group = step.Find("group"),
        };
        Broadcasts.Add(message);
        var audience = message.SelectAudience(HubOf(instance).Clients);
        var error = await Calls.TryAsync(() => audience.SendAsync(ChatHub.Receive, message.Number));
        message.IsAcknowledged = error is null;
        instance.Note($"sent {message}: {error.Result()}");
        if (error is not null)
        {
            CheckFailure(step, message.SentAt, error);
        }
    }

    public async Task CallAsync(Instance instance, Command step, Connection connection)
    {
        var call = new ConnectionCall(step, instance, World.Now);
        connection.Calls.Add(call);
        try
        {
            await StartCall(HubOf(instance), step, connection.Id);

            // The connection of an instance that nobody has heard of seems not to exist.
            var mayBeUnknown = step.Verb == "leave" && instance != connection.Instance
                && (World.Accidents.MayHaveHidden(connection.Instance, call.At)
                    || MayBeForgotten(connection.Instance, call.At));
            call.SucceededAt = mayBeUnknown ? null : World.Now;
            instance.Note($"{step.Verb} of {connection}: ok");
        }
        catch (Exception e) when (e is IOException or HubException or GossipException)
        {
            instance.Note($"{step.Verb} of {connection}: {e.Message}");
            if (connection.WelcomedAt < call.At
                && connection is { ClosedAt: null, Client.HasLeft: false })
            {
                World.Ledger.Count(Unreachable);
                CheckFailure(step, call.At, e);
            }
        }

        call.HasEnded = true;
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
        "invoke" => InvokeAsync(hub, id),
        _ => throw step.Unknown(),
    };

    private async Task InvokeAsync(IHubContext<ChatHub> hub, string id)
    {
        var answer = await hub.Clients.Client(id)
            .InvokeAsync<string>(ChatHub.Identify, CancellationToken.None);
        if (answer != id)
        {
            feature.Fail("wrong-result", $"An invocation of {id} has the result of {answer}.");
        }
    }

    private void CheckFailure(Command step, TimeSpan began, Exception error)
    {
        if (!World.Accidents.Disturb(~FaultKinds.Clock, began, World.Now))
        {
            feature.Fail("failed-without-cause", $"'{step}' has failed: {error.Message}");
        }
    }
}
