using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using Gossip.Mqtt;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;

namespace Gossip.Host.Client;

/// <summary>Reads and writes the retained messages of an MQTT topic through the HTTP API.</summary>
internal sealed class RetainedMessages(NodeClient node, string topic)
{
    private readonly string _path = NodeClient.Path(topic, "/latest/values");

    /// <summary>Returns the messages by name. Wildcards also match names with $.</summary>
    public async IAsyncEnumerable<LatestValueShape> ListAsync(
        string filter, [EnumeratorCancellation] CancellationToken stop)
    {
        var prefix = Uri.EscapeDataString(filter.Split('+', '#')[0].TrimEnd('/'));
        for (var after = ""; after is not null;)
        {
            var query = $"?prefix={prefix}&limit=1000&after-key={Uri.EscapeDataString(after)}";
            var page =
                await node.SendAsync<LatestPageShape>(new(HttpMethod.Get, _path + query), stop);
            foreach (var value in page.Values)
            {
                if (IsRetained(value) && TopicFilter.Contains(filter, value.Key))
                {
                    yield return value;
                }
            }

            after = page.Next;
        }
    }

    /// <summary>Returns the request that stores messages as a listener would.</summary>
    /// <param name="messages">The retained messages and deletions.</param>
    /// <param name="acks">What the request waits for.</param>
    /// <param name="version">Null to replace the present values.</param>
    public HttpRequestMessage CreateWrite(
        IEnumerable<ClientMessage> messages, PublishQueryString acks, long? version = null)
    {
        var lines = string.Join(
            '\n', messages.Select(message => ApiJson.Text(LineOf(message, version))));
        return new(HttpMethod.Post, $"{_path}{acks}")
        {
            Content = new StringContent(lines, Encoding.UTF8, ApiNames.BatchType),
        };
    }

    private static bool IsRetained(LatestValueShape value)
    {
        var headers = value.Headers ?? [];
        var subject = headers.GetValueOrDefault(Payload.SubjectHeader);
        return value.Data is not "" && MqttNames.Of(subject, headers, value.Key) == value.Key;
    }

    private PayloadShape LineOf(ClientMessage message, long? version)
    {
        var write = message.ToWrite(MqttPartitioning.Name);
        var expiry = node.Time.GetUtcNow() + message.TimeToLive;
        var headers = new Dictionary<string, string?>(write.Message.Headers!)
        {
            [LatestHeaders.Key] = write.Key,
            [LatestHeaders.Version] = version?.ToString(CultureInfo.InvariantCulture),
            [LatestHeaders.Deleted] = write.IsDeletion ? "true" : null,
            [Payload.SubjectHeader] = write.Message.Subject,
            [Buckets.KeyHeader] = write.Message.PartitionKey,
            [MessageExpiry.Header] = expiry is { } time ? MessageExpiry.Format(time) : null,
        };
        return ResponseMapper.Shape(
            new Payload(message.Payload, [.. headers.Where(header => header.Value is not null)!]));
    }
}
