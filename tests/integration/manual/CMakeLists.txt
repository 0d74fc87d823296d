# The commands of the manual, as they are printed (README.md).
integration_script(manual_marks marks.py 60)
