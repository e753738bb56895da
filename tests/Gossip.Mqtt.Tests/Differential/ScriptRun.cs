using System.Net.Sockets;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests.Differential;

/// <summary>The trace of a run, and its first disagreement with the model if it has one.</summary>
internal sealed record Outcome(Target Target, string Trace, string? Disagreement);

/// <summary>
/// Runs a script against one broker. A witness at each node subscribes to all names, so a turn has
/// been replicated when the witnesses have its messages.
/// </summary>
internal sealed class ScriptRun
{
    private readonly Stage _stage;
    private readonly ScriptClient[] _witnesses;
    private readonly Dictionary<string, ScriptClient> _clients;
    private int _turn;

    private ScriptRun(Script script, Stage stage, int nodes)
    {
        _stage = stage;
        _witnesses =
            [.. Enumerable.Range(0, nodes).Select(n => new ScriptClient(stage, $"w{n}", true))];
        _clients = script.Clients.ToDictionary(
            client => client.Id, client => new ScriptClient(stage, client.Id, client.IsVersion5));
    }

    private ModelBroker Model => _stage.Model;

    public static async Task<Outcome> RunAsync(Script script, Target target)
    {
        using var stage = new Stage(target, script.Seed);
        var run = new ScriptRun(script, stage, target.Nodes.Length);
        try
        {
            await run.PlayAsync(script.Turns);
            return new(target, stage.Trace, null);
        }
        catch (Exception e)
            when (e is DisagreementException or IOException or SocketException or TimeoutException)
        {
            return new(target, stage.Trace, $"turn {run._turn}: {e.Message}");
        }
    }

    private async Task PlayAsync(Turn[] turns)
    {
        foreach (var (node, witness) in _witnesses.Index())
        {
            await witness.PerformAsync(new Step.Connect(node, true, false, null));
            await witness.SubscribeAsync(ScriptWriter.AllNames, 2);
        }

        for (; _turn < turns.Length; _turn++)
        {
            await (turns[_turn] switch
            {
                Turn.Solo solo => PlayAsync(solo),
                Turn.Burst burst => PlayAsync(burst),
                var race => PlayAsync((Turn.Race)race),
            });
            await SettleAsync([.. _clients.Values.Where(client => client.IsConnected)]);
        }

        _stage.Log("At the end, each node must hold the retained values.");
        foreach (var witness in _witnesses)
        {
            await witness.SubscribeAsync(ScriptWriter.AllNames, 2);
        }

        await SettleAsync(_witnesses);
    }

    private async Task PlayAsync(Turn.Solo turn)
    {
        foreach (var step in turn.Steps)
        {
            _stage.Log($"{_turn,2}. {turn.Client}: {step}");
            await _clients[turn.Client].PerformAsync(step);
        }
    }

    private async Task PlayAsync(Turn.Race race)
    {
        _stage.Log($"{_turn,2}. {race}");
        Model.Race = _turn;
        foreach (var (client, note) in race.Notes)
        {
            await _clients[client].BeginAsync(note);
        }

        foreach (var client in race.Notes.Select(pair => pair.Client).Distinct())
        {
            await _clients[client].FinishPublishesAsync();
        }

        await WaitForReplicationAsync();
        if (race.Notes[0].Note is { Retain: true, Name: var name })
        {
            for (var node = 0; node < _witnesses.Length; node++)
            {
                Model.DecideRace(name, await ReadRetainedAsync(node, name));
            }
        }

        Model.Race = null;
    }

    /// <summary>Connections that overlap have no order, so they count as a race.</summary>
    private async Task PlayAsync(Turn.Burst burst)
    {
        _stage.Log($"{_turn,2}. {burst}");
        Model.Race = _turn;
        foreach (var (node, note) in burst.Notes)
        {
            using var wire = await _stage.OpenAsync(node, burst.IsVersion5);
            Model.Publish($"script for {note.Text}", note);
            await wire.SendAsync(
                new MqttConnectPacket { ClientId = $"{_stage.Prefix}script", CleanSession = true },
                RawClient.Publish(_stage.Prefix + note.Name, note.Text, note.Qos),
                new MqttDisconnectPacket());
            if (Model.Has(Deviations.DropsLastPackets))
            {
                await wire.Closed.WaitAsync(Brokers.Patience);
            }
        }

        await WaitForReplicationAsync();
        Model.Race = null;
    }

    private async Task<string> ReadRetainedAsync(int node, string name)
    {
        using var wire = await _stage.OpenAsync(node, isVersion5: true);
        await wire.SendAsync(new MqttConnectPacket { ClientId = "", CleanSession = true });
        await wire.SendAsync(new MqttSubscribePacket
        {
            PacketIdentifier = 1,
            TopicFilters = [new() { Topic = _stage.Prefix + name }],
        });
        while (await wire.ReadAsync() is { } packet)
        {
            if (packet is MqttPublishPacket value)
            {
                _stage.Log($"node {node}", "holds", value);
                return RawClient.TextOf(value);
            }
        }

        throw new DisagreementException($"A connection was closed: a reader waited for {name}.");
    }

    private async Task WaitForReplicationAsync()
    {
        foreach (var witness in _witnesses)
        {
            await witness.ReceiveAsync();
        }
    }

    /// <summary>
    /// Sends connected clients a marker. A message that is missing or unexpected shows before
    /// the marker, because the model knows it as an ordinary message.
    /// </summary>
    private async Task SettleAsync(ScriptClient[] connected)
    {
        await WaitForReplicationAsync();
        var sender = _witnesses[_turn % _witnesses.Length];
        foreach (var client in connected)
        {
            var name = $"marker/{client.Id}";
            if (!Model[client.Id].IsSubscribedTo(name))
            {
                await client.SubscribeAsync(name, 1);
            }

            await sender.BeginAsync(new(name, $"{_turn}", 1, Retain: false));
        }

        foreach (var client in connected)
        {
            await client.ReceiveAsync();
        }

        foreach (var client in _clients.Values)
        {
            await client.CheckTakeoversAsync();
        }
    }
}
