using System.Text;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>How a connection has ended for its client.</summary>
internal enum Departure
{
    /// <summary>The client has sent DISCONNECT.</summary>
    Clean,

    /// <summary>The client has closed its socket.</summary>
    Broken,

    /// <summary>The client has vanished, and its socket stays open.</summary>
    Silent,

    /// <summary>The node has refused or closed the connection.</summary>
    Dismissed,
}

/// <summary>One connection of a client to a node. It runs in the process of the clients.</summary>
internal sealed class Visit(MqttFeature mqtt, string client, Machine machine, Command step)
{
    /// <summary>The listener's default, which applies to every session of version 3.1.1.</summary>
    public static readonly TimeSpan SessionExpiry = TimeSpan.FromDays(7);

    private readonly PacketSocket _socket =
        new(mqtt.World.Network.Connect(SimulatedEndpoints.AddressOf(machine)), step.Has("v5"));

    private readonly int _keepAlive = step.Has("keep-alive") ? step.Number("keep-alive") : 60;

    public Machine Machine => machine;

    /// <summary>Null if the application was not serving when the client connected.</summary>
    public Instance? Instance { get; } = machine.Serving;

    public bool IsPersistent { get; init; }

    public string User { get; init; } = Passwords.User;

    public DeviceMessage? Will { get; init; }

    public TimeSpan BeganAt { get; } = mqtt.World.Now;

    public TimeSpan? AcceptedAt { get; private set; }

    public TimeSpan? EndedAt { get; private set; }

    public Departure? EndedBy { get; private set; }

    public bool IsOpen => EndedAt is null;

    /// <summary>Runs right after the client has sent CONNECT.</summary>
    public Action? AfterConnect { get; set; }

    public bool WasAccepted => AcceptedAt is not null;

    private World World => mqtt.World;

    public override string ToString() => $"{client} at {machine}";

    /// <summary>Connects, and passes the node's packets on until the connection ends.</summary>
    public async Task RunAsync(Action<MqttPacket> handle)
    {
        Send(CreateConnect());
        AfterConnect?.Invoke();
        PingLater();
        while (await _socket.TryReceiveAsync() is { } packet && IsOpen)
        {
            if (FindRefusal(packet) is { } reason)
            {
                Note($"was refused: {reason}");
                break;
            }

            AcceptedAt ??= World.Now;
            handle(packet);
        }

        End(Departure.Dismissed);
    }

    public void Send(MqttPacket packet) => _socket.Send(packet);

    public void Subscribe(MqttQualityOfServiceLevel qos, params string[] filters) =>
        Send(new MqttSubscribePacket
        {
            PacketIdentifier = ushort.MaxValue,
            TopicFilters = [.. filters.Select(
                filter => new MqttTopicFilter { Topic = filter, QualityOfServiceLevel = qos })],
        });

    public void EndAfter(TimeSpan delay, Departure departure) =>
        Schedule(delay, () => End(departure));

    public void End(Departure departure)
    {
        if (!IsOpen)
        {
            return;
        }

        // A client that gives up its CONNECT just closes the socket.
        var givesUp = !WasAccepted && departure != Departure.Dismissed;
        EndedBy = givesUp ? Departure.Broken : departure;
        EndedAt = World.Now;
        Note($"has left: {EndedBy}");
        if (EndedBy == Departure.Clean)
        {
            Send(new MqttDisconnectPacket());
        }
        else if (WasAccepted)
        {
            Will?.SentAt = World.Now;
        }

        if (EndedBy != Departure.Silent)
        {
            _socket.Close();
        }
    }

    public void Note(string text) => World.Trace.Add("mqtt", $"{this} {text}");

    private static Enum? FindRefusal(MqttPacket packet) => packet switch
    {
        MqttConnAckPacket { ReasonCode: not 0 } answer => answer.ReasonCode,
        MqttConnAckPacket { ReturnCode: not 0 } answer => answer.ReturnCode,
        MqttPubAckPacket { PacketIdentifier: Exchanges.OversizedId } => null,
        MqttPubAckPacket { ReasonCode: >= MqttPubAckReasonCode.UnspecifiedError } answer =>
            answer.ReasonCode,
        MqttPubRecPacket { ReasonCode: >= MqttPubRecReasonCode.UnspecifiedError } answer =>
            answer.ReasonCode,
        MqttSubAckPacket { ReasonCodes: [>= MqttSubscribeReasonCode.UnspecifiedError, ..] } ack =>
            ack.ReasonCodes[0],
        MqttDisconnectPacket notice => notice.ReasonCode,
        _ => null,
    };

    private MqttConnectPacket CreateConnect() => new()
    {
        ClientId = client,
        CleanSession = !IsPersistent,
        SessionExpiryInterval = IsPersistent ? (uint)SessionExpiry.TotalSeconds : 0,
        KeepAlivePeriod = (ushort)_keepAlive,
        Username = mqtt.HasPasswords ? User : null,
        Password = mqtt.HasPasswords ? Passwords.Password : null,
        WillFlag = Will is not null,
        WillTopic = Will?.Name,
        WillMessage = Will is null ? null : Encoding.UTF8.GetBytes(Will.Marker),
        WillQoS = Will?.Qos ?? default,
        WillRetain = Will?.IsRetained ?? false,
    };

    private void PingLater() => Schedule(_keepAlive.Seconds(), () =>
    {
        if (IsOpen)
        {
            Send(MqttPingReqPacket.Instance);
            PingLater();
        }
    });

    private void Schedule(TimeSpan delay, Action action) =>
        World.Loop.Schedule(delay, () => World.Clients.Post(action));
}
