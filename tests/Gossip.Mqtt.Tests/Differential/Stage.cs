using System.Text;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests.Differential;

/// <summary>A broker under test, with the address of each of its nodes.</summary>
internal sealed record Target(string Name, Uri[] Nodes, Deviations Deviations);

/// <summary>What the clients of one run share: the broker, its model and the trace.</summary>
internal sealed class Stage(Target target, int seed) : IDisposable
{
    private readonly StringBuilder _trace = new();
    private readonly List<Wire> _wires = [];

    /// <summary>Begins each name and client id, so that seeds can share a broker.</summary>
    public string Prefix { get; } = $"seed{seed}/";

    public ModelBroker Model { get; } = new(target.Deviations);

    public string Trace => _trace.ToString();

    public async Task<Wire> OpenAsync(int node, bool isVersion5)
    {
        _wires.Add(await Wire.OpenAsync(target.Nodes[node % target.Nodes.Length], isVersion5));
        return _wires[^1];
    }

    public Note NoteOf(MqttPublishPacket packet) => new(
        packet.Topic.Replace(Prefix, "", StringComparison.Ordinal),
        RawClient.TextOf(packet).TrimEnd(), (int)packet.QualityOfServiceLevel, packet.Retain);

    public void Log(string line) => _trace.Append(line).Append('\n');

    public void Log(string client, string direction, MqttPacket packet) =>
        Log($"      {client} {direction} {Describe(packet)}");

    public void Dispose() => _wires.ForEach(wire => wire.Dispose());

    private string Describe(MqttPacket packet) => packet.GetType().Name[4..^6] + packet switch
    {
        MqttPublishPacket p => $" #{p.PacketIdentifier} {NoteOf(p)}{(p.Dup ? " dup" : "")}",
        MqttSubscribePacket { TopicFilters: [var filter] } =>
            $" {filter.Topic[Prefix.Length..]} q{(int)filter.QualityOfServiceLevel}",
        MqttPacketWithIdentifier step => $" #{step.PacketIdentifier}",
        MqttConnAckPacket answer => $" {answer.ReasonCode} present={answer.IsSessionPresent}",
        MqttDisconnectPacket end => $" {end.ReasonCode}",
        _ => "",
    };
}
