using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;

namespace RetailChain.Tests;

/// <summary>The head office or a shop, as a process with its own directory.</summary>
public sealed class Application(string program, params string[] settings) : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("retail-chain-");
    private Process? _process;

    public HttpClient Http { get; private set; } = new();

    public ConcurrentQueue<string> Log { get; } = new();

    public string Did { get; private set; } = "";

    public async Task StartAsync()
    {
        var tests = new DirectoryInfo(AppContext.BaseDirectory);
        var path = Path.Combine(tests.FullName, "..", "..", program, tests.Name, $"{program}.dll");
        _process = Process.Start(
            new ProcessStartInfo("dotnet", [path, "--Urls=http://127.0.0.1:0", .. settings])
            {
                WorkingDirectory = _data.FullName,
                RedirectStandardOutput = true,
            })!;

        var address =
            new TaskCompletionSource<Uri>(TaskCreationOptions.RunContinuationsAsynchronously);
        _process.OutputDataReceived += (_, line) =>
        {
            Log.Enqueue(line.Data ?? "The process has ended.");
            if (line.Data is null)
            {
                address.TrySetException(new InvalidOperationException(string.Join('\n', Log)));
            }
            else if (line.Data.Split("Now listening on: ") is [_, var url])
            {
                address.TrySetResult(new(url));
            }
        };
        _process.BeginOutputReadLine();
        Http = new() { BaseAddress = await address.Task.WaitAsync(Wait.Limit) };
        await Wait.UntilAsync(async () => Did = $"{(await GetAsync("/gossip/status"))["did"]}");
    }

    public async Task<JsonNode> GetAsync(string path) =>
        (await Http.GetFromJsonAsync<JsonNode>(path))!;

    public async Task<JsonNode[]> ListAsync(string path, string customer) =>
    [
        .. (await GetAsync(path)).AsArray().OfType<JsonNode>()
            .Where(row => $"{row["customer"]}" == customer),
    ];

    public async Task PostAsync(string path, object body) =>
        (await Http.PostAsJsonAsync(path, body)).EnsureSuccessStatusCode();

    /// <summary>Ends the process without warning, like a crash.</summary>
    public void Kill()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _process = null;
        Http.Dispose();
    }

    public void Dispose()
    {
        Kill();
        _data.Delete(recursive: true);
    }
}
