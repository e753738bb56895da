using System.Net.Http.Headers;
using System.Text;
using Gossip.Tests;

namespace Gossip.Host.Tests.Api;

/// <summary>Request bodies that come from files, as with <c>curl --data-binary @FILE</c>.</summary>
public sealed class SavedBodyTests
{
    [Fact]
    public async Task JSON_is_read_in_every_saved_form_and_a_plain_body_stays_byte_for_byte()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var client = rig.Client();
        var position = 0L;
        foreach (var batch in SavedForms.Of("{\"data\":\"Zoë\"}\n{\"data\":\"two\"}\n"))
        {
            var messages = await PublishAsync(batch, "application/x-ndjson");
            Assert.Equal(["Zoë", "two"], messages.Select(Encoding.UTF8.GetString));
            Assert.Equal(batch, Assert.Single(await PublishAsync(batch, "application/json")));
        }

        foreach (var json in SavedForms.Of("{\n\"position\": 2\n}\n"))
        {
            Assert.Contains("\"position\":2,", await PutAsync(json), StringComparison.Ordinal);
        }

        Assert.Contains(
            "not valid UTF-8", await PutAsync(Encoding.Latin1.GetBytes("{\"reader\":\"Zoë\"}")),
            StringComparison.Ordinal);

        Assert.Contains(
            "NUL character", await PutAsync(Encoding.Unicode.GetBytes("{}")),
            StringComparison.Ordinal);
        foreach (var (encoding, charset) in new[]
        {
            (Encoding.Latin1, "iso-8859-1"), (Encoding.Unicode, "\"utf-16\""),
            (Encoding.UTF8, "utf8"),
        })
        {
            var batch = encoding.GetBytes("{\"data\":\"Zoë\"}");
            var messages = await PublishAsync(batch, $"application/x-ndjson; charset={charset}");
            Assert.Equal(["Zoë"], messages.Select(Encoding.UTF8.GetString));
        }

        async Task<byte[][]> PublishAsync(byte[] body, string type)
        {
            using var content = new ByteArrayContent(body);
            content.Headers.ContentType = MediaTypeHeaderValue.Parse(type);
            using var response = await client.PostAsync("/topics/news/entries", content);
            response.EnsureSuccessStatusCode();
            var entry = (await rig.Node.ReadAsync(new("news"), position++, 1, default))[0];
            return [.. entry.Entry.Payloads.Select(payload => payload.Data.ToArray())];
        }

        async Task<string> PutAsync(byte[] body)
        {
            using var content = new ByteArrayContent(body);
            using var response = await client.PutAsync("/topics/news/subscriptions/s", content);
            return await response.Content.ReadAsStringAsync();
        }
    }
}
