using Gossip.Actors;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Mqtt.Requests;
using Gossip.Samples.Manual;
using Gossip.Tests;
using MQTTnet;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>An application asks a device.</summary>
[Row("G39")]
[Slow]
public sealed class RequestToDeviceTests
{
    private const int NoMatchingSubscribers = 0x10;

    private static readonly GossipRequestOptions Patient =
        new() { Timeout = TimeSpan.FromMinutes(5), ResponderWait = Brokers.Patience };

    [Fact]
    public async Task A_device_at_another_node_answers_and_nobody_else_sees_it()
    {
        await using var brokers = await Brokers.StartAsync(2, Brokers.Defaults with
        {
            Authenticate = (client, _) => new(client.UserName is null
                ? new MqttAccess("staff")
                : new MqttAccess("pump") { Publish = new() { Allow = [] } }),
        });
        var node = brokers.Cluster[0].Node;
        node.Messages.Add<SetSpeed>("set-speed").Add<PumpState>("pump").AcceptUntyped<PumpState>();
        RawClient[] loggers =
        [
            await brokers.SubscriberAsync(0, "near", "#"),
            await brokers.SubscriberAsync(1, "far", "#"),
        ];
        await loggers[1].SubscribeAsync("$gossip/#");
        using var pump = new MqttClientFactory().CreateMqttClient();
        MqttApplicationMessage? seen = null;
        pump.ApplicationMessageReceivedAsync += received =>
        {
            seen = received.ApplicationMessage;
            return pump.PublishStringAsync(seen.ResponseTopic, """{"isRunning":true}""");
        };
        await pump.ConnectAsync(new MqttClientOptionsBuilder()
            .WithConnectionUri(brokers[1].Addresses[0]).WithCredentials("pump", "secret")
            .WithTimeout(Brokers.Patience).WithNoKeepAlive().Build());
        await pump.SubscribeAsync("commands/pump-7");

        await Brokers.UntilAsync(IsRunningAsync);

        Assert.Equal("""{"Rpm":1200}""", seen!.ConvertPayloadToString());
        Assert.Equal("application/json; type=set-speed", seen!.ContentType);
        Assert.InRange(seen.MessageExpiryInterval, 1u, 10u);
        await brokers.PublishAsync(1, "end", "end");
        await Task.WhenAll(loggers.Select(logger => logger.ExpectTextsAsync("end")));
        var stored = node.SubscribeAsync<string>("mqtt", new() { StopAtEnd = true });
        Assert.Equal("end", Assert.Single(await stored.ToListAsync()).Value);

        // The guide's example has the default timeouts, which a busy machine can miss.
        async Task<bool> IsRunningAsync()
        {
            try
            {
                return (await MqttPage.SetSpeedAsync(node, default)).IsRunning;
            }
            catch (GossipException e)
                when (e.Code is GossipErrorCodes.NoResponder or GossipErrorCodes.RequestTimeout)
            {
                return false;
            }
        }
    }

    [Fact]
    public async Task Only_the_first_reply_of_the_asked_connection_counts()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var pump = await brokers.SubscriberAsync(0, "pump", "devices/pump/#", qos: 2);
        var other = await brokers.ConnectAsync(0, "other");
        var expiry = MessageExpiry.Format(TimeProvider.System.GetUtcNow() + Patient.Timeout);
        var headers = new Dictionary<string, string> { [MessageExpiry.Header] = expiry };

        var call = AskAsync(brokers, "devices/pump/v1.0", Patient with { Headers = headers });
        var request = await pump.ReceiveAsync();

        Assert.Equal("devices/pump/v1.0", request.Topic);
        Assert.Equal(0, (int)request.QualityOfServiceLevel);
        Assert.Equal(16, request.CorrelationData.Length);
        Assert.InRange(request.MessageExpiryInterval, 1u, 330u);
        Assert.Equal(
            NoMatchingSubscribers, await other.PublishAsync(request.ResponseTopic, "forged"));
        Assert.Equal(0, await pump.PublishAsync(request.ResponseTopic, "first", retain: true));
        Assert.Equal(
            NoMatchingSubscribers, await pump.PublishAsync(request.ResponseTopic, "repeated"));
        Assert.Equal("first", await call);

        call = AskAsync(brokers, "devices/pump/v1.0");
        var next = await pump.ReceiveAsync();
        await pump.SendAsync(RawClient.Publish(next.ResponseTopic, "second", qos: 2));
        await pump.ExpectAsync<MqttPubRecPacket>();
        await pump.SendAsync(new MqttPubRelPacket { PacketIdentifier = 1 });
        await pump.ExpectAsync<MqttPubCompPacket>();
        Assert.Equal("second", await call);

        call = AskAsync(brokers, "devices/pump/v1.0");
        var last = RawClient.Publish((await pump.ReceiveAsync()).ResponseTopic, "last", qos: 0);
        await pump.SendAsync(last, new MqttDisconnectPacket());
        Assert.Equal("last", await call);
        Assert.NotEqual(request.ResponseTopic, next.ResponseTopic);
        Assert.Equal(0, brokers[0].Status().MessagesReceived);
    }

    [Fact]
    public async Task Loggers_and_old_absent_or_forbidden_clients_are_no_responders()
    {
        await using var brokers = await Brokers.StartAsync(1, Brokers.Defaults with
        {
            Authenticate = (_, _) => new(
                new MqttAccess("ann") { Subscribe = new() { Allow = ["#"], Deny = ["x/denied"] } }),
        });
        await brokers.SubscriberAsync(0, "logger", "#");
        await brokers.SubscriberAsync(0, "+", "+/+");
        await (await brokers.ConnectAsync(0, "old", isVersion5: false)).SubscribeAsync("old");
        await (await brokers.SubscriberAsync(0, "absent", "absent")).DisconnectAsync();
        var pump = await brokers.SubscriberAsync(0, "x", "x/#");
        var allowed = AskAsync(brokers, "x/allowed");
        await ReplyAsync(pump, await pump.ReceiveAsync(), "yes");
        Assert.Equal("yes", await allowed);

        var brief = Patient with { ResponderWait = TimeSpan.FromMilliseconds(500) };
        string[] names = ["a/b", "old", "absent", "x/denied"];
        var codes =
            await Task.WhenAll(names.Select(name => CodeOfAsync(AskAsync(brokers, name, brief))));

        Assert.All(codes, code => Assert.Equal(GossipErrorCodes.NoResponder, code));
    }

    [Fact]
    public async Task The_caller_learns_why_a_device_gives_no_result()
    {
        await using var brokers =
            await Brokers.StartAsync(1, Brokers.Defaults with { MaxPayloadBytes = 10 });
        var pump = await brokers.SubscriberAsync(0, "pump", "pump");
        var tiny = await brokers.ConnectAsync(0, "tiny", connect => connect.MaximumPacketSize = 64);
        await tiny.SubscribeAsync("tiny");

        Assert.Equal(
            GossipErrorCodes.PayloadTooLarge, await CodeOfAsync(AskAsync(brokers, "tiny")));

        var call = AskAsync(brokers, "pump");
        var failure = RawClient.Publish((await pump.ReceiveAsync()).ResponseTopic, "", qos: 0);
        failure.UserProperties = ErrorProperties.Write("pump-dry", "There is no water.");
        await pump.SendAsync(failure);
        var error = await Assert.ThrowsAsync<ResponderException>(() => call);
        Assert.Equal(("pump-dry", "There is no water."), (error.Code, error.Message));

        call = AskAsync(brokers, "pump");
        await ReplyAsync(pump, await pump.ReceiveAsync(), "more than ten bytes");
        Assert.Equal(GossipErrorCodes.PayloadTooLarge, await CodeOfAsync(call));

        call = AskAsync(brokers, "pump");
        await pump.ReceiveAsync();
        pump.Dispose();
        Assert.Equal(GossipErrorCodes.ResponderStopped, await CodeOfAsync(call));
    }

    [Fact]
    public async Task A_request_that_has_timed_out_leaves_nothing_behind()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var pump = await brokers.SubscriberAsync(0, "pump", "pump");

        // On a busy machine, a request can time out before it is sent.
        var options = Patient with { Timeout = TimeSpan.FromMilliseconds(100) };
        while (brokers[0].Status().MessagesSent == 0)
        {
            options = options with { Timeout = options.Timeout * 2 };
            await CodeOfAsync(AskAsync(brokers, "pump", options));
        }

        var request = await pump.ReceiveAsync();
        await Brokers.UntilAsync(() => brokers[0].Parts.ToClients.Open.Total == 0);
        await pump.SendAsync(RawClient.Publish(request.ResponseTopic, "late"));
        var answer = await pump.ReadAsync();
        while (answer is MqttPublishPacket)
        {
            answer = await pump.ReadAsync();
        }

        Assert.Equal(
            NoMatchingSubscribers, (int)Assert.IsType<MqttPubAckPacket>(answer).ReasonCode);
    }

    [Fact]
    public async Task Silent_devices_leave_room_for_the_others()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var pump = await brokers.SubscriberAsync(0, "pump", "pump");
        List<Task<string>> stuck = [];
        await AddSilentDeviceAsync();
        Assert.Equal(GossipErrorCodes.ResponderBusy, await CodeOfAsync(AskAsync(brokers, "s0")));
        while (stuck.Count < OpenRequests.SharedMax)
        {
            await AddSilentDeviceAsync();
        }

        var call = AskAsync(brokers, "pump");
        var request = await pump.ReceiveAsync();
        Assert.Equal(GossipErrorCodes.ResponderBusy, await CodeOfAsync(AskAsync(brokers, "pump")));
        await ReplyAsync(pump, request, "fine");
        Assert.Equal("fine", await call);

        await brokers[0].DisposeAsync();
        Assert.All(
            await Task.WhenAll(stuck),
            code => Assert.Equal(GossipErrorCodes.ResponderStopped, code));
        await Brokers.UntilAsync(() => brokers[0].Parts.ToClients.Open.Total == 0);

        async Task AddSilentDeviceAsync()
        {
            var name = $"s{stuck.Count}";
            var device = await brokers.SubscriberAsync(0, name, name);
            var options = MqttNames.ToRequestOptions(name, Patient);
            var node = brokers.Cluster[0].Node;
            var requests = Enumerable.Repeat("?", OpenRequests.PerConnectionMax).ToList();
            stuck.AddRange(requests.Select(
                text => CodeOfAsync(node.RequestAsync<string, string>("mqtt", text, options))));
            await device.ExpectTextsAsync(requests);
        }
    }

    [Fact]
    public async Task Requests_follow_a_device_whose_listener_has_stopped()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var pump = await brokers.SubscriberAsync(0, "pump", "pump");
        var call = AskAsync(brokers, "pump");
        await ReplyAsync(pump, await pump.ReceiveAsync(), "here");
        Assert.Equal("here", await call);

        await brokers[0].DisposeAsync();
        await brokers.Cluster.WaitForConvergenceAsync();
        call = AskAsync(brokers, "pump");
        pump = await brokers.ConnectAsync(1, "pump");

        await ReplyAsync(pump, await pump.ReceiveAsync(), "there");
        Assert.Equal("there", await call);
    }

    [Fact]
    public void A_name_that_cannot_be_a_subject_is_refused() => Assert.All(
        ["", "commands/#", new string('x', 257)],
        name => Assert.Throws<ArgumentException>(() => MqttNames.ToRequestOptions(name)));

    private static Task<string> AskAsync(
        Brokers brokers, string name, GossipRequestOptions? options = null) =>
        brokers.Cluster[0].Node
            .RequestAsync<string, string>(
                "mqtt", "?", MqttNames.ToRequestOptions(name, options ?? Patient))
            .WaitAsync(Brokers.Patience);

    private static Task ReplyAsync(RawClient device, MqttPublishPacket request, string text) =>
        device.SendAsync(RawClient.Publish(request.ResponseTopic, text, qos: 0));

    private static async Task<string> CodeOfAsync(Task call) =>
        (await Assert.ThrowsAnyAsync<GossipException>(() => call)).Code;
}
