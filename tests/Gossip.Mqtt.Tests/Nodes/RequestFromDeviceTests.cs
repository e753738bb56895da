using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Mqtt.Requests;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>A device asks an application.</summary>
[Row("G39")]
[Slow]
public sealed class RequestFromDeviceTests
{
    private static readonly MqttOptions Options =
        Brokers.Defaults with { RequestTopics = ["stock", "stock/unserved"] };

    [Fact]
    public async Task An_ordinary_responder_at_another_node_answers_only_the_device()
    {
        await using var brokers = await Brokers.StartAsync(2, Options);
        var node = brokers.Cluster[1].Node;
        node.Messages.Add<Query>("query").Add<Stock>("stock").AcceptUntyped<Query>();
        await node.StartResponderAsync<Query, Stock>("stock", (query, _) =>
        {
            var client = query.Headers.GetValueOrDefault("mqtt-client");
            return Task.FromResult(new Stock($"{query.Value.Sku} {MqttNames.Of(query)} {client}"));
        });
        var victim = await brokers.SubscriberAsync(0, "victim", "door/open");
        await victim.SubscribeAsync("stock/till");
        var till = await brokers.SubscriberAsync(0, "till", "door/open");
        await WaitForResponderAsync(brokers, "stock/till", """{"sku":"0"}""");

        var reply = await AskAsync(till, Request("stock/till", """{"sku":"7"}""", "door/open"));

        Assert.Equal("door/open", reply.Topic);
        Assert.Equal("""{"Text":"7 stock/till till"}""", RawClient.TextOf(reply));
        Assert.Equal([1, 2], reply.CorrelationData);
        Assert.Null(reply.UserProperties);
        Assert.Equal("application/json; type=stock", reply.ContentType);
        var invalid = await AskAsync(till, Request("stock/till", "no JSON", "door/open"));
        Assert.Equal(GossipErrorCodes.MessageUnreadable, ErrorProperties.Read(invalid)?.Code);

        await till.PublishAsync("stock/till", "no response topic");
        await victim.ExpectTextsAsync("no response topic");
        Assert.Equal(1, brokers[0].Status().MessagesReceived);
    }

    [Fact]
    public async Task Errors_are_user_properties_without_the_text_of_unexpected_exceptions()
    {
        using var logs = new LoggedWarnings();
        await using var brokers = await Brokers.StartAsync(1, Options, logs: logs);
        await brokers.Cluster.StartResponderAsync<string, string>("stock", (request, _) =>
            request.Value switch
            {
                "unknown" => throw new ResponderException("sku-unknown", "No such article."),
                "crash" => throw new InvalidOperationException("Password=secret"),
                _ => Task.FromResult(new string('x', 1000)),
            });
        var till = await brokers.ConnectAsync(0, "till", c => c.MaximumPacketSize = 500);
        await till.SubscribeAsync("replies");
        await WaitForResponderAsync(brokers);

        Assert.Equal(
            ["error-code=sku-unknown", "error-message=No such article."],
            await PropertiesOfAsync("stock", "unknown"));
        Assert.Equal(
            [
                "error-code=responder-failed",
                "error-message=The request has failed. The server's log has the details.",
            ],
            await PropertiesOfAsync("stock", "crash"));
        Assert.Single(logs.With("Password=secret"));
        Assert.Contains("error-code=payload-too-large", await PropertiesOfAsync("stock", "large"));
        Assert.Contains("error-code=no-responder", await PropertiesOfAsync("stock/unserved/7", ""));

        async Task<IEnumerable<string>> PropertiesOfAsync(string name, string text) =>
            (await AskAsync(till, Request(name, text))).UserProperties
            .Select(property => $"{property.Name}={property.ReadValueAsString()}");
    }

    [Fact]
    public async Task Forbidden_repeated_and_surplus_requests_are_not_started()
    {
        await using var brokers = await Brokers.StartAsync(1, Options with
        {
            Authenticate = (_, _) => new(new MqttAccess("till")
            {
                Publish = new() { Allow = ["stock"] },
                Subscribe = new() { Allow = ["replies", "unsubscribed"] },
            }),
        });
        var started = new ConcurrentQueue<string>();
        var release = new TaskCompletionSource<string>();
        await brokers.Cluster.StartResponderAsync<string, string>("stock", (request, stop) =>
        {
            started.Enqueue(request.Value);
            return request.Value == "" ? Task.FromResult("") : release.Task.WaitAsync(stop);
        });
        var till = await brokers.SubscriberAsync(0, "till", "replies");
        await till.SubscribeAsync("secret/+");
        await WaitForResponderAsync(brokers);

        Assert.Equal(0x87, await SendAsync(till, Request("stock/other", "forbidden")));
        Assert.Equal(0x87, await SendAsync(till, Request("stock", "unheard", "unsubscribed")));
        await till.SubscribeAsync("#");
        Assert.Equal(0x87, await SendAsync(till, Request("stock", "unreadable", "secret/a")));
        var once = Request("stock", "0", qos: 2);
        once.PacketIdentifier = 2;
        await till.SendAsync(once, once);
        await till.ExpectAsync<MqttPubRecPacket>();
        await till.ExpectAsync<MqttPubRecPacket>();
        var texts = Enumerable.Range(0, OpenRequests.PerConnectionMax).Select(n => $"{n}").ToList();
        foreach (var text in texts.Skip(1))
        {
            Assert.Equal(0, await SendAsync(till, Request("stock", text)));
        }

        Assert.Equal(0x97, await SendAsync(till, Request("stock", "surplus")));
        release.SetResult("done");
        await till.ExpectTextsAsync(texts.Select(_ => "done"));
        Assert.Equal(texts.Order(), started.Where(text => text != "").Order());
        await Brokers.UntilAsync(() => brokers[0].Parts.FromClients.Open.Total == 0);
    }

    [Fact]
    public async Task By_default_a_message_with_a_response_topic_goes_to_its_subscribers()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var service = await brokers.SubscriberAsync(0, "service", "stock");
        var till = await brokers.SubscriberAsync(0, "till", "replies");

        Assert.Equal(0, await SendAsync(till, Request("stock", "7")));

        Assert.Equal("replies", (await service.ReceiveAsync()).ResponseTopic);
    }

    [Theory]
    [InlineData("stock/#")]
    [InlineData("mqtt")]
    [InlineData("stock", "stock@hub")]
    public void Unusable_request_topics_are_refused(params string[] topics) => Assert.StartsWith(
        "RequestTopics must",
        Assert.Single((Options with { RequestTopics = topics }).Validate()),
        StringComparison.Ordinal);

    /// <summary>
    /// A caller that knows a responder waits for it until the request times out. So the requests of
    /// devices then do not depend on the short time in which a first responder must be found.
    /// </summary>
    private static Task<string> WaitForResponderAsync(
        Brokers brokers, string name = "stock", string request = "")
    {
        var options = MqttNames.ToRequestOptions(
            name, new() { Timeout = Brokers.Patience, ResponderWait = Brokers.Patience });
        return brokers.Cluster[0].Node.RequestAsync<string, string>("stock", request, options);
    }

    private static MqttPublishPacket Request(
        string name, string text, string responseTopic = "replies", int qos = 1)
    {
        var packet = RawClient.Publish(name, text, qos);
        (packet.ResponseTopic, packet.CorrelationData) = (responseTopic, [1, 2]);
        packet.MessageExpiryInterval = uint.MaxValue;
        return packet;
    }

    private static async Task<int> SendAsync(RawClient device, MqttPublishPacket request)
    {
        await device.SendAsync(request);
        return (int)(await device.ExpectAsync<MqttPubAckPacket>()).ReasonCode;
    }

    /// <summary>Uses QoS 0, because a reply can overtake the acknowledgement.</summary>
    private static async Task<MqttPublishPacket> AskAsync(
        RawClient device, MqttPublishPacket request)
    {
        (request.QualityOfServiceLevel, request.PacketIdentifier) = (default, 0);
        await device.SendAsync(request);
        return await device.ReceiveAsync();
    }

    private sealed record Query(string Sku);

    private sealed record Stock(string Text);
}
