using System.Text;
using Gossip.Actors;
using Gossip.Mqtt;
using Microsoft.Extensions.DependencyInjection;
using MQTTnet.Packets;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>A listener on each member, and devices that come, go and move between them.</summary>
internal sealed class MqttFeature : Feature
{
    public const int PayloadBytesMax = 1024;

    private const string SharedWaiting = "mqtt-shared-waiting";

    private readonly SortedDictionary<int, Device> _devices = [];
    private readonly Dictionary<string, DeviceMessage> _messages = [];
    private readonly RetainedCheck _retained;
    private readonly WillCheck _wills;
    private readonly TaskCompletionSource _recovered = new();

    public MqttFeature()
    {
        _retained = new(this);
        _wills = new(this);
    }

    public override string Name => "mqtt";

    public override IReadOnlyList<Moment> Moments => [Moment.Takeover, Moment.Receipt];

    public IEnumerable<Device> Devices => _devices.Values;

    public IEnumerable<DeviceMessage> Messages => _messages.Values;

    public ClockErrors Clocks => new(World);

    public bool HasPasswords => Settings.Has("passwords");

    /// <summary>The messages that the workers have got, and the last connection that got each.
    /// </summary>
    public Dictionary<DeviceMessage, (Visit Visit, TimeSpan At)> SharedDeliveries { get; } = [];

    /// <summary>The number of peers that must have a message when it is acknowledged.</summary>
    public int PromisedPeers => Acks == MqttAcks.Always ? 1 : 0;

    /// <summary>When all nodes were first healthy after the faults; null until then.</summary>
    public TimeSpan? RecoveredAt { get; private set; }

    /// <summary>Completes at <see cref="RecoveredAt"/>, in the process of the clients.</summary>
    public Task Recovered => _recovered.Task;

    private string PasswordFile => World.PathOf("mqtt.passwords");

    private string AclFile => World.PathOf("mqtt.acl");

    /// <summary>A single member would wait forever for a second copy.</summary>
    private MqttAcks Acks => Settings.Find("acks") is { } acks && World.Story.Members.Count > 1
        ? Enum.Parse<MqttAcks>(acks, ignoreCase: true)
        : MqttAcks.Available;

    public override string PlanSettings(Dice dice) =>
        $"{dice.Pick("", "", "", "acks=local", "acks=always")} {dice.Pick("", "passwords")}";

    public override void Plan(Planner plan) => new MqttPlan(plan).AddSteps();

    public override void Prepare()
    {
        Passwords.WriteFile(PasswordFile);
        Passwords.WriteAclFile(AclFile);
    }

    public override void AddServices(Instance instance, IServiceCollection services) =>
        services.AddGossipMqtt(new MqttOptions
        {
            Acks = Acks,
            MaxPayloadBytes = PayloadBytesMax,
            PasswordFile = HasPasswords ? PasswordFile : null,
            AclFile = HasPasswords ? AclFile : null,
            CreateEndpoints = serve => new SimulatedEndpoints(World.Network, instance, serve),

            // The default would cause a warning where the real limit on open files is low.
            MaxConnections = 100,
        });

    public override void OnStarted(Instance instance) => _wills.Watch(instance);

    public override void Execute(Command step)
    {
        var machine = World.Balance(step.List("at")[0]);
        var departure = Enum.Parse<Departure>(step.Find("end") ?? "clean", ignoreCase: true);
        World.Clients.Start(step.Verb switch
        {
            "visit" => async () =>
                GetDevice(step).Connect(machine, step).EndAfter(step.Duration("for"), departure),
            "publish" => async () => GetDevice(step).Publish(machine, step),
            "read" => () => _retained.ReadAsync(machine, step),
            "drill" => new Drill(this, step).RunAsync,
            _ => throw step.Unknown(),
        });
    }

    public override async Task AuditAsync(Instance instance)
    {
        if (!World.Health.FindUnmet().Any())
        {
            RecoveredAt ??= World.Now;
        }

        if (RecoveredAt is not null)
        {
            World.Clients.Post(ReconnectDevices);
            World.Clients.Post(() => _recovered.TrySetResult());
            World.Clients.Start(() => _retained.ReadAsync(instance.Machine, new("read", [])));
            await instance.DelayAsync(RetainedCheck.ReadingTime + Disturbances.Replication);
        }
    }

    public override IEnumerable<Finding> FindUnmet() =>
        RecoveredAt is null ? [] : Devices.SelectMany(FindUnmet).Concat(_retained.FindUnmet());

    /// <summary>
    /// Devices vanish, send too much and give up a CONNECT, and drills break rules. A message that
    /// the limited worker may not read waits for an absent one.
    /// </summary>
    public override bool ExpectsWarning(string name, string text) => name switch
    {
        "Refused" => text.Contains("(keep-alive-timeout)") || text.Contains("(session-taken-over)")
            || text.Contains("the client has given up") || text.Contains("(packet-too-large)")
            || text.Contains(Drill.Prefix),
        "SharedWaiting" or "SharedDropped" => text.Contains($"'{Passwords.HiddenName}'"),
        SharedWaiting => HasPasswords,
        _ => false,
    };

    /// <summary>The workers that may read the hidden name are often away.</summary>
    public override bool ExpectsProblem(Instance instance, NodeProblem problem) =>
        problem.Code == SharedWaiting && HasPasswords;

    public DeviceMessage AddMessage(Device author, Command step)
    {
        var message = new DeviceMessage(author, step);
        _messages.Add(message.Marker, message);
        return message;
    }

    /// <summary>Finds the message of a delivery, and checks that nothing has changed it.</summary>
    public DeviceMessage? Identify(MqttPublishPacket packet)
    {
        var payload = Encoding.UTF8.GetString(packet.Payload);
        var message = _messages.GetValueOrDefault(payload);

        // A retained message that a fork has withdrawn is reported like a deleted one.
        var isWithdrawal = payload.Length == 0 && World.Accidents.Include(FaultKinds.Fork);
        if (message?.Name != packet.Topic && !isWithdrawal)
        {
            Fail("unknown-message", $"Nobody has published '{payload}' to {packet.Topic}.");
        }

        return message;
    }

    private IEnumerable<Finding> FindUnmet(Device device)
    {
        if (_wills.FindUnmet(device).ToList() is [_, ..] wills)
        {
            return wills;
        }

        return device.Current is { WasAccepted: true }
            ? device.Inbox.FindUnmet()
            : [Describe("unavailable", $"{device} cannot stay connected after the faults.")];
    }

    private Device GetDevice(Command step)
    {
        var number = step.Number("device");
        _devices.TryAdd(number, new(this, number));
        return _devices[number];
    }

    /// <summary>A device stays away while its will is due, because its return may cancel that.
    /// </summary>
    private void ReconnectDevices()
    {
        var machines = Machines.ToList();
        foreach (var device in Devices.Where(d => d.Current is null && !_wills.FindUnmet(d).Any()))
        {
            device.Connect(machines[device.Number % machines.Count], new("visit", ["v5"]));
        }
    }
}
