# Alert rules for Prometheus. See docs/operate/alerts.md for the scrape configuration.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastDown
        expr: up{job="holdfast"} == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Holdfast on {{ $labels.instance }} does not respond"
          description: "No jobs run. Show its status with 'holdfast service status'."
      - alert: HoldfastJobFailing
        expr: holdfast_job_state{state="failing"} == 1
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "Job {{ $labels.job }} is failing on {{ $labels.instance }}"
          description: "Show the reason with 'holdfast history {{ $labels.job }}'."
      - alert: HoldfastApprovalRequired
        expr: holdfast_job_state{state="needs-approval"} == 1
        labels: { severity: warning }
        annotations:
          summary: "Job {{ $labels.job }} needs approval on {{ $labels.instance }}"
          description: "A guard doubts a part of its plan. Review it with 'holdfast plan {{ $labels.job }}' and 'holdfast approve'."
      - alert: HoldfastDataAtRisk
        expr: holdfast_data_at_risk_bytes > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanize1024 }}B on {{ $labels.instance }} have fewer copies than configured"
          description: "Show the jobs with 'holdfast status'."
      - alert: HoldfastStoreFull
        expr: holdfast_store_free_bytes / holdfast_store_size_bytes < 0.05
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Store {{ $labels.store }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free space"
          description: "Runs that need more space will be refused."
      - alert: HoldfastUnhealthy
        expr: holdfast_healthy == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Holdfast on {{ $labels.instance }} reports problems"
          description: "For example an overdue job, an unavailable store or an open error. Show them with 'holdfast doctor'."
