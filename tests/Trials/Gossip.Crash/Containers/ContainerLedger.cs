using System.Collections.Concurrent;
using System.Net.ServerSentEvents;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Gossip.Crash;

/// <summary>Publishes to the serving pods, and compares their topics with what was acknowledged.
/// </summary>
internal sealed partial class ContainerLedger(ContainerRig rig, Workload workload)
{
    private const int Publishers = 4;
    private const int FillerLength = 2_000;
    private const double RetrySeconds = 0.2;

    private readonly ConcurrentQueue<string> _acknowledged = new();
    private int _messages;
    private int _requests;

    public string[] Acknowledged => [.. _acknowledged];

    public int Retries => _requests - _acknowledged.Count;

    /// <summary>Publishes until <paramref name="end"/>, and completes the last messages.</summary>
    public Task PublishAsync(Func<Pod[]> serving, CancellationToken end) => Task.WhenAll(
        Enumerable.Range(0, Publishers).Select(async _ =>
        {
            while (!end.IsCancellationRequested)
            {
                var name = $"message-{Interlocked.Increment(ref _messages)}";
                var text = $"{name} {RandomNumberGenerator.GetHexString(FillerLength)}";
                while (!await TryPublishAsync(serving(), name, text))
                {
                    await rig.PauseAsync(RetrySeconds);
                }

                _acknowledged.Enqueue(name);
                await rig.PauseAsync((double)Publishers / workload.Rate);
            }
        }));

    /// <summary>Counts the messages that a pod lacks, and throws if it has any twice.</summary>
    public async Task<int> CountMissingAsync(Pod pod, string topic, string[] expected)
    {
        var names = await ReadAsync(pod, topic);
        return expected.Except(names).Count();
    }

    /// <summary>Returns the names of a topic's messages, and throws if one is repeated.</summary>
    public async Task<HashSet<string>> ReadAsync(Pod pod, string topic)
    {
        // With a cursor, a stream recognizes the retries of a message, as a subscriber does.
        var path = new Uri($"topics/{topic}/stream?cursor=&follow=false", UriKind.Relative);
        await using var stream = await pod.Api.GetStreamAsync(path, rig.Stop);
        HashSet<string> names = [];
        await foreach (var item in SseParser.Create(stream).EnumerateAsync(rig.Stop))
        {
            ContainerTrialException.ThrowUnless(item.EventType != "error", item.Data);
            if (item.EventType == "payload")
            {
                var name = NameIn(item.Data);
                ContainerTrialException.ThrowUnless(
                    names.Add(name), $"{pod.Name} has '{name}' twice in {topic}.");
            }
        }

        return names;
    }

    private static string NameIn(string payload)
    {
        using var json = JsonDocument.Parse(payload);
        var text = json.RootElement.GetProperty("data").GetString()!;
        return MessageName().Match(text) is { Success: true } name ? name.Value : text;
    }

    private async Task<bool> TryPublishAsync(Pod[] pods, string name, string text)
    {
        if (pods.Length == 0)
        {
            return false;
        }

        var pod = pods[Interlocked.Increment(ref _requests) % pods.Length];
        var acks = workload.HasDatabase ? "" : "&acks=peers(1)";
        var path = $"topics/{Workload.Topic}/entries?message-id={name}{acks}";
        using var body = new StringContent(text);
        try
        {
            using var response =
                await pod.Api.PostAsync(new Uri(path, UriKind.Relative), body, rig.Stop);
            if ((int)response.StatusCode is >= 400 and < 500)
            {
                var refusal = await response.Content.ReadAsStringAsync(rig.Stop);
                throw new ContainerTrialException($"{pod.Name} has refused {name}: {refusal}");
            }

            return response.IsSuccessStatusCode;
        }
        catch (Exception e) when (
            e is HttpRequestException or OperationCanceledException or ObjectDisposedException)
        {
            return false;
        }
    }

    [GeneratedRegex(@"message-\d+")]
    private static partial Regex MessageName();
}
