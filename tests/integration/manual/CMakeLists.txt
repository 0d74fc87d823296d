# The commands of the manual, as they are printed (README.md).
integration_script(manual_marks marks.py 60)
integration_script(manual_readme manual.sh 300 ${bin} readme.py)
integration_script(manual_tutorial manual.sh 300 long ${bin} tutorial.py)
integration_script(manual_cluster manual.sh 900 long ${bin} cluster.py)
