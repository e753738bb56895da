using System.Diagnostics;
using System.Reflection;
using System.Text.Json.Nodes;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using NSwag;
using NSwag.CodeGeneration.CSharp;

namespace Gossip.Host.Tests.OpenApi;

/// <summary>NSwag generates a client from a node's document, and a program uses it.</summary>
[Slow]
public sealed class GeneratedClientTests : IDisposable
{
    private const string ProgramFile = "tests/Gossip.Host.Tests/OpenApi/ClientProgram.cs";

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-client-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_generated_client_publishes_reads_streams_and_gets_typed_errors()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var document = await OpenApiDocument.FromJsonAsync(
            Reduce(await rig.Client().GetStringAsync("/openapi.json")));
        var client = new CSharpClientGenerator(
            document,
            new()
            {
                ClassName = "GossipClient",
                GenerateOptionalParameters = true,
                CSharpGeneratorSettings = { Namespace = "Api" },
            });

        var program = await CompileAsync(client.GenerateFile());
        var run = program.GetType("Api.ClientProgram")!.GetMethod("RunAsync")!
            .CreateDelegate<Func<string, IAsyncEnumerable<string>>>();

        Assert.Equal(
            [
                "joined eu/orders",
                "published 1.0",
                "read hello with the subject orders.placed",
                "streamed hello, 0 of 1",
                "acknowledged with a lag of 0",
                "the node is ready",
                "refused with 404 topic-unknown",
            ],
            await run(rig.Server.Address).ToArrayAsync().AsTask()
                .WaitAsync(GossipProcess.Deadline));
    }

    /// <summary>
    /// Keeps only the operations that the program calls, and their schemas. The whole client takes
    /// ten seconds of CPU, so it is generated only with WHOLE_CLIENT=1, as in .ci/extended.
    /// </summary>
    private static string Reduce(string text)
    {
        if (Environment.GetEnvironmentVariable("WHOLE_CLIENT") == "1")
        {
            return text;
        }

        var (document, calls) = (JsonNode.Parse(text)!, SourceTree.Read(ProgramFile));
        foreach (var path in document["paths"]!.AsObject())
        {
            RemoveWhere(path.Value!, (_, operation) => !calls.Contains(
                $".{operation["operationId"]}Async(", StringComparison.OrdinalIgnoreCase));
        }

        // Removing a schema can leave others without a reference.
        while (document.ToJsonString() is var rest && RemoveWhere(
            document["components"]!["schemas"]!,
            (name, _) => !rest.Contains($"/schemas/{name}\"", StringComparison.Ordinal)))
        {
        }

        return document.ToJsonString();
    }

    private static bool RemoveWhere(JsonNode parent, Func<string, JsonNode, bool> isUnused)
    {
        var unused = parent.AsObject().Where(field => isUnused(field.Key, field.Value!)).ToList();
        unused.ForEach(field => parent.AsObject().Remove(field.Key));
        return unused.Count > 0;
    }

    private async Task<Assembly> CompileAsync(string client)
    {
        var source = Path.Combine(_folder, "Client.cs");
        var output = Path.Combine(_folder, "Api.dll");
        await File.WriteAllTextAsync(source, client);
        var references = Directory
            .GetFiles(Path.GetDirectoryName(typeof(object).Assembly.Location)!, "System.*.dll")
            .Where(file => !file.EndsWith(".Native.dll", StringComparison.Ordinal))
            .Append(typeof(Newtonsoft.Json.JsonConvert).Assembly.Location);
        var compiler = typeof(GeneratedClientTests).Assembly
            .GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == "Compiler");
        string[] arguments =
        [
            compiler.Value!, "-target:library", $"-out:{output}", source,
            Path.Combine(SourceTree.Root, ProgramFile),
            .. references.Select(file => $"-reference:{file}"),
        ];
        using var process = Process.Start(
            new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true })!;
        var errors = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, errors);
        return Assembly.Load(await File.ReadAllBytesAsync(output));
    }
}
