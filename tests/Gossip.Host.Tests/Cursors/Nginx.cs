using System.Diagnostics;
using Gossip.Host.Tests.Dashboard;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Cursors;

/// <summary>A test that needs a browser and nginx; skipped where one is missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class NginxFactAttribute : FactAttribute
{
    public NginxFactAttribute() => Skip = File.Exists(Nginx.Executable)
        ? new BrowserFactAttribute().Skip
        : "There is no nginx (Debian: apt-get install nginx-light).";
}

/// <summary>The machine's nginx as a load balancer, set up as in the documentation.</summary>
internal sealed class Nginx(Process process, string address) : IDisposable
{
    public const string Executable = "/usr/sbin/nginx";

    public string Address => address;

    public static async Task<Nginx> StartAsync(string folder, IEnumerable<string> apis)
    {
        var free = Ports.FindAddress();
        string[] kinds = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
        var servers = apis.Select(api => $"server {new Uri(api).Authority} max_fails=0;");
        var file = Path.Combine(folder, "nginx.conf");
        await File.WriteAllTextAsync(file, $$"""
            daemon off;
            master_process off;
            pid {{folder}}/nginx.pid;
            error_log {{folder}}/nginx.log;
            events {}
            http {
                access_log off;
                {{string.Concat(kinds.Select(kind => $"{kind}_temp_path {folder}/{kind};"))}}
                upstream gossip {
                    {{string.Concat(servers)}}
                }
                server {
                    listen {{free}};
                    location /topics/ {
                        proxy_pass http://gossip;
                        proxy_set_header Host $http_host;
                    }
                    location / { default_type text/html; return 200 "<p>A page</p>"; }
                }
            }
            """);
        var nginx = new Nginx(
            Process.Start(Executable, ["-e", $"{folder}/nginx.log", "-c", file]), $"http://{free}");

        // nginx writes this file when it listens.
        await Cluster.UntilAsync(
            () => Task.FromResult(File.Exists($"{folder}/nginx.pid")),
            () => File.ReadAllText($"{folder}/nginx.log"));
        return nginx;
    }

    public void Dispose()
    {
        process.Kill();
        process.Dispose();
    }
}
