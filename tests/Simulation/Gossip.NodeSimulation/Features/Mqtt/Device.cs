using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>
/// A client with a persistent session. It subscribes to all names whenever it finds no session. The
/// workers among the devices share one subscription.
/// </summary>
internal sealed class Device
{
    public const int FirstWorker = 100;

    private readonly MqttFeature _mqtt;
    private readonly Exchanges _exchanges;
    private bool _isSubscribed;

    public Device(MqttFeature mqtt, int number)
    {
        (_mqtt, Number) = (mqtt, number);
        Session = new(mqtt, this);
        Inbox = new(mqtt, this);
        _exchanges = new(mqtt, Inbox.Add);
    }

    public int Number { get; }

    public bool IsWorker => Number >= FirstWorker;

    /// <summary>With passwords, the first worker may not read one of the names.</summary>
    public bool IsLimited => Number == FirstWorker && _mqtt.HasPasswords;

    /// <summary>An additional filter, by which the subscription can be found on a disk.</summary>
    public string Marker => Markers.Of("mqtt-session", Number);

    public SessionCheck Session { get; }

    public DeviceInbox Inbox { get; }

    public List<Visit> Visits { get; } = [];

    public Visit? Current => Visits is [.., { IsOpen: true } last] ? last : null;

    public override string ToString() => $"device-{Number}";

    /// <summary>An earlier connection is abandoned, so the nodes must take it over.</summary>
    public Visit Connect(Machine machine, Command step)
    {
        Current?.End(Departure.Silent);
        if (Visits is [.., { EndedBy: Departure.Silent }])
        {
            _mqtt.World.Triggers.Fire(Moment.Takeover, machine);
        }

        var visit = new Visit(_mqtt, $"{this}", machine, step)
        {
            IsPersistent = true,
            User = IsLimited ? Passwords.LimitedUser : Passwords.User,
            Will = step.Has("will") ? _mqtt.AddMessage(this, step) : null,
        };
        Visits.Add(visit);
        _mqtt.World.Clients.Start(async () =>
        {
            await visit.RunAsync(packet => Handle(visit, packet));
            Session.CheckEnd(visit);
        });
        return visit;
    }

    /// <summary>A device that is not connected connects just for this message.</summary>
    public void Publish(Machine machine, Command step)
    {
        if (Current is null)
        {
            Connect(machine, step).EndAfter(5.Seconds(), Departure.Clean);
        }

        _exchanges.Publish(Visits[^1], _mqtt.AddMessage(this, step));
    }

    private void Handle(Visit visit, MqttPacket packet)
    {
        if (packet is MqttConnAckPacket answer)
        {
            visit.Note(answer.IsSessionPresent ? "has resumed" : "has a new session");
            Session.CheckAnswer(visit, answer.IsSessionPresent);
            _isSubscribed &= answer.IsSessionPresent;
            if (!_isSubscribed)
            {
                var qos = Number % 2 == 0
                    ? MqttQualityOfServiceLevel.ExactlyOnce
                    : MqttQualityOfServiceLevel.AtLeastOnce;
                visit.Subscribe(qos, IsWorker ? "$share/workers/plant/#" : "plant/#", Marker);
            }
        }
        else if (packet is MqttSubAckPacket)
        {
            visit.Note("has subscribed");
            _isSubscribed = true;
            Session.RecordSubscription(visit);
        }

        _exchanges.Handle(visit, packet);
    }
}
